/** The {@code kv consumer} commands. */
@NullMarked
package io.capstan.client.shell.admin.consumer;

import org.jspecify.annotations.NullMarked;
