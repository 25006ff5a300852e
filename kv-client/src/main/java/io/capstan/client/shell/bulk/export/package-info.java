/** The {@code kv export} command and its file writers. */
@NullMarked
package io.capstan.client.shell.bulk.export;

import org.jspecify.annotations.NullMarked;
