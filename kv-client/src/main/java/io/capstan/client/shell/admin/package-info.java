/** The {@code kv admin} command, users and upgrades, and the options that its subpackages share. */
@NullMarked
package io.capstan.client.shell.admin;

import org.jspecify.annotations.NullMarked;
