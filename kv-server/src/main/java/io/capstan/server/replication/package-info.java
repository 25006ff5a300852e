/** Interfaces and settings shared by replicated logs and their state machines. */
@NullMarked
package io.capstan.server.replication;

import org.jspecify.annotations.NullMarked;
