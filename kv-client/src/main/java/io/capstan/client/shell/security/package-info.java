/** The {@code kv cert} command and its development certificate authority. */
@NullMarked
package io.capstan.client.shell.security;

import org.jspecify.annotations.NullMarked;
