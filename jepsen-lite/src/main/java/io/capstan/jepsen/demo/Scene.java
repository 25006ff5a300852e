package io.capstan.jepsen.demo;

import java.util.Set;

/**
 * The position of a client in the network during a stage.
 *
 * @param beside the node that the client can always reach
 * @param unreachable the nodes that must not be involved in its responses
 */
record Scene(Stage stage, String beside, Set<String> unreachable) {
  Scene {
    unreachable = Set.copyOf(unreachable);
  }
}
