package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.v1.KeyspaceSpace;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The disk space of each keyspace, summed over the nodes that report it. */
final class KeyspaceSizes {
  private KeyspaceSizes() {}

  /**
   * Returns the sums by keyspace name, and warns if they are partial. The result is empty if no
   * node reports sizes, as in a cluster of release 2.
   */
  static Map<String, KeyspaceSpace> fetch(Terminal terminal, AdminFlags flags) {
    NodeAnswers<List<KeyspaceSpace>> answers =
        flags.ask(terminal, client -> NodeAnswers.ask(client, client.admin()::keyspaceSpace));
    if (!answers.responses().isEmpty()) {
      answers.warnOfUnresponsive(terminal);
    }
    Map<String, KeyspaceSpace> sums = new HashMap<>();
    answers.responses().values().stream()
        .flatMap(List::stream)
        .forEach(space -> sums.merge(space.getKeyspace(), space, KeyspaceSizes::plus));
    return sums;
  }

  private static KeyspaceSpace plus(KeyspaceSpace one, KeyspaceSpace other) {
    return one.toBuilder()
        .setLiveBytes(one.getLiveBytes() + other.getLiveBytes())
        .setReclaimableBytes(one.getReclaimableBytes() + other.getReclaimableBytes())
        .setFeedBytes(one.getFeedBytes() + other.getFeedBytes())
        .build();
  }
}
