/**
 * The {@code kv shell} command, which reads lines interactively or from a script and runs each as a
 * command on one shared connection. Only interactive input may load JLine classes.
 */
@NullMarked
package io.capstan.client.shell.interactive;

import org.jspecify.annotations.NullMarked;
