/** The progress and remaining time of long operations, which a node reports in its status. */
@NullMarked
package io.capstan.server.observability.progress;

import org.jspecify.annotations.NullMarked;
