/** The archive of change feeds for point-in-time restores (protocols/feed.md R29). */
@NullMarked
package io.capstan.backup.archive;

import org.jspecify.annotations.NullMarked;
