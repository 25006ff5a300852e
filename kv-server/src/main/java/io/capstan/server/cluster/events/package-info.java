/** The elections, failures and moves that a node has seen, for the console's timeline. */
@NullMarked
package io.capstan.server.cluster.events;

import org.jspecify.annotations.NullMarked;
