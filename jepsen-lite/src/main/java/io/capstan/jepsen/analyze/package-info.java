/** The {@code kv jepsen} command and its subcommands. */
@NullMarked
package io.capstan.jepsen.analyze;

import org.jspecify.annotations.NullMarked;
