/** The {@code kv plan} commands for offline placement and capacity planning. */
@NullMarked
package io.capstan.client.shell.plan;

import org.jspecify.annotations.NullMarked;
