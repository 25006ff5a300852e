package io.capstan.jepsen.demo;

import java.util.Set;

/**
 * The position of a client in the network during a stage.
 *
 * @param beside the node that the client can always reach
 * @param account the key that the client's puts write in the STRONG keyspace
 * @param unreachable the nodes that must not be involved in its responses
 */
record Scene(Stage stage, String beside, String account, Set<String> unreachable) {
  Scene {
    unreachable = Set.copyOf(unreachable);
  }

  String region() {
    return Regions.of(beside);
  }

  String key(DemoRequest request) {
    return request == DemoRequest.STRONG_PUT ? account : request.key();
  }
}
