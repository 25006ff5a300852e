/** The {@code kv lab} command, and the list of labs. */
@NullMarked
package io.capstan.jepsen.lab.command;

import org.jspecify.annotations.NullMarked;
