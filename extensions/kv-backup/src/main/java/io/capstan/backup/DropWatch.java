package io.capstan.backup;

import io.capstan.client.Admin;
import io.capstan.client.routing.ClusterView;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Timers;
import io.capstan.v1.Node;
import io.capstan.v1.WaitingDrop;
import io.capstan.v1.WatchDropsRequest;
import io.capstan.v1.WatchDropsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A follower's polls of every node, which make drops and replacements wait for it
 * (protocols/feed.md R29). They continue while the follower's own thread is busy. Thread-safe.
 */
final class DropWatch implements AutoCloseable {
  private static final Duration RETRY = Duration.ofMillis(500);

  private final Admin admin;
  private final long follower = Randoms.system().nextLong();
  private final FollowedNames keyspaces;

  /** The drops in the last response of each node that is being polled. */
  private final Map<String, List<WaitingDrop>> waiting = new HashMap<>();

  private Set<String> members = Set.of();
  private boolean closed;

  /** A drop that a node is delaying. */
  record Drop(String node, long id, List<String> keyspaces) {}

  DropWatch(Admin admin, FollowedNames keyspaces) {
    this.admin = admin;
    this.keyspaces = keyspaces;
  }

  private WatchDropsRequest.Builder request() {
    return WatchDropsRequest.newBuilder().setFollower(follower).addAllKeyspaces(keyspaces.all());
  }

  /** Polls exactly the members of a view from now on. */
  void track(ClusterView cluster) {
    List<String> added = new ArrayList<>();
    synchronized (this) {
      members = cluster.nodes().stream().map(Node::getId).collect(Collectors.toSet());
      for (String node : members) {
        if (waiting.putIfAbsent(node, List.of()) == null) {
          added.add(node);
        }
      }
    }
    added.forEach(node -> poll(node, List.of()));
  }

  synchronized List<Drop> drops() {
    List<Drop> drops = new ArrayList<>();
    waiting.forEach((node, all) ->
        all.forEach(drop -> drops.add(new Drop(node, drop.getId(), drop.getKeyspacesList()))));
    return drops;
  }

  /** Lets a drop proceed. If the message is lost, it proceeds after its time limit. */
  void release(Drop drop) {
    Futures.ignoreFailure(admin.watchDrops(drop.node(), request().addArchived(drop.id()).build()));
  }

  private void poll(String node, List<WaitingDrop> known) {
    if (!update(node, known)) {
      return;
    }
    var request = request().addAllKnown(known.stream().map(WaitingDrop::getId).toList());
    Futures.<WatchDropsResponse>onCompletion(
        admin.watchDrops(node, request.build()),
        (response, failure) -> {
          if (response != null) {
            poll(node, response.getDropsList());
          } else {
            // The node is down, or runs a release whose drops do not wait.
            Timers.system().schedule(RETRY, () -> poll(node, List.of()));
          }
        });
  }

  /** Records a node's drops, and returns false if its polls must end. */
  private synchronized boolean update(String node, List<WaitingDrop> drops) {
    if (closed || !members.contains(node)) {
      waiting.remove(node);
      return false;
    }
    waiting.put(node, drops);
    return true;
  }

  /** Ends the polls permanently. */
  @Override
  public synchronized void close() {
    closed = true;
  }
}
