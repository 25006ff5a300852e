/**
 * The {@code kv} command-line entry point, which dispatches to a subcommand and maps failures to an
 * error message and an exit code. Built-in subcommands are in the subpackages; other modules add
 * theirs through {@link io.capstan.client.shell.KvCommand}.
 */
@NullMarked
package io.capstan.client.shell;

import org.jspecify.annotations.NullMarked;
