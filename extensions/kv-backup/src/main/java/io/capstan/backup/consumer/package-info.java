/** The part of a restore that lets named consumers continue (protocols/consumers.md R33). */
@NullMarked
package io.capstan.backup.consumer;

import org.jspecify.annotations.NullMarked;
