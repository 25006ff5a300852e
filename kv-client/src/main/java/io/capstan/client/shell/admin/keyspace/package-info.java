/** Commands that manage keyspaces and report their conflicts, staleness and hot keys. */
@NullMarked
package io.capstan.client.shell.admin.keyspace;

import org.jspecify.annotations.NullMarked;
