/** The {@code kv load} command: pipelined writes, checkpoints and the summary. */
@NullMarked
package io.capstan.client.shell.bulk.load;

import org.jspecify.annotations.NullMarked;
