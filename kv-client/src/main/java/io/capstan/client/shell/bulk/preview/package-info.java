/** The checks and warnings that precede a load, and {@code --dry-run}. */
@NullMarked
package io.capstan.client.shell.bulk.preview;

import org.jspecify.annotations.NullMarked;
