/** Administrative commands for keyspaces, membership, users, upgrades and replica diagnostics. */
@NullMarked
package io.capstan.client.shell.admin;

import org.jspecify.annotations.NullMarked;
