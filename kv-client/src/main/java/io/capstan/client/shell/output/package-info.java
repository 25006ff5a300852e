/** Output formatting for {@code kv}: tables, progress lines, JSON and byte strings. */
@NullMarked
package io.capstan.client.shell.output;

import org.jspecify.annotations.NullMarked;
