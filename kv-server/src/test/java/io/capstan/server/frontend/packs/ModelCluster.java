package io.capstan.server.frontend.packs;

import static java.util.Objects.requireNonNull;

import io.capstan.ring.SliceRanges;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.Shard;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Four nodes with three replicas of each row. Hinted handoff and anti-entropy are off, so that a
 * restarted node has stale EVENTUAL rows. Not thread-safe.
 */
final class ModelCluster implements AutoCloseable {
  static final int INITIAL_SHARDS = 2;
  private static final List<String> IDS = List.of("n1", "n2", "n3", "n4");

  private final Map<String, TestNode> nodes = new TreeMap<>();
  private final Map<String, ManagedChannel> running = new TreeMap<>();
  private final Probes probes = new Probes();
  private GetClusterResponse view = GetClusterResponse.getDefaultInstance();

  ModelCluster(Path directory) throws IOException {
    for (String id : IDS) {
      nodes.put(id, new TestNode(Files.createDirectory(directory.resolve(id))));
    }
  }

  /**
   * Starts the stopped nodes. Those that do not drain leave their shards to an election when they
   * stop.
   */
  void start(boolean drains) throws IOException {
    List<String> stopped = IDS.stream().filter(id -> !running.containsKey(id)).toList();
    String members =
        IDS.stream().map(id -> id + "=" + node(id).address).collect(Collectors.joining(","));
    for (String id : stopped) {
      node(id)
          .launch(
              Seams.system().with(probes),
              "--node-id=" + id,
              "--initial-nodes=" + members,
              "--strong-shards=" + INITIAL_SHARDS,
              "--timeout-request-max=5s",
              "--eventual-clock-skew-max=1h", // retries keep their stamps
              "--timeout-drain=" + (drains ? "2s" : "0"),
              "--raft-first-election-timeout-min=300ms",
              "--raft-first-election-timeout-max=600ms");
    }
    for (String id : stopped) {
      node(id).awaitReady();
      running.put(id, node(id).channel());
    }
    refresh();
  }

  void stop(String id) {
    running.remove(id);
    node(id).stop();
  }

  List<String> running() {
    return List.copyOf(running.keySet());
  }

  Probes probes() {
    return probes;
  }

  Keyspace keyspace(Mode mode) {
    return view.getKeyspacesList().stream()
        .filter(each -> each.getMode() == mode)
        .findFirst()
        .orElseThrow();
  }

  /** Returns the shards in the order of their slices. */
  List<Shard> shards() {
    List<Shard> shards =
        view.getCurrentShardsCount() > 0 ? view.getCurrentShardsList() : view.getShardsList();
    return shards.stream()
        .filter(shard -> shard.getSlices() > 0)
        .sorted(Comparator.comparingInt(Shard::getFirstSlice))
        .toList();
  }

  void changeShards(ChangeShardsRequest.Builder change) {
    AdminGrpc.newBlockingStub(channel("n1")).changeShards(change.build());
  }

  boolean hasSettledAt(int shards) {
    refresh();
    return view.getMigrationsCount() == 0 && shards().size() == shards;
  }

  private void refresh() {
    view =
        AdminGrpc.newBlockingStub(channel("n1")).getCluster(GetClusterRequest.getDefaultInstance());
  }

  FrameCall send(String node, List<RequestFrame.Item> items, int operations) {
    return new FrameCall(channel(node), view.getEpoch(), items, operations);
  }

  /** A deduplication session, and the leader that opened it. */
  record Opened(long session, String leader) {}

  Opened openSession(Shard shard) {
    var item = RequestFrame.Item.newBuilder();
    item.getHeaderBuilder().setShard(shard.getId()).setSlices(SliceRanges.of(shard));
    item.getOperationBuilder().getOpenSessionBuilder().setShard(shard.getId());
    List<Opened> opened = new ArrayList<>();
    Await.untilPollingSlowly(
        "shard " + shard.getId() + " opens a session",
        () -> {
          for (String node : running()) {
            Outcome outcome = send(node, List.of(item.build()), 1).awaitAll().get(0).outcome();
            if (outcome.hasOpenSession()) {
              opened.add(new Opened(outcome.getOpenSession().getSession(), node));
            }
          }
          return !opened.isEmpty();
        });
    return opened.get(0);
  }

  private ManagedChannel channel(String id) {
    return requireNonNull(running.get(id));
  }

  private TestNode node(String id) {
    return requireNonNull(nodes.get(id));
  }

  @Override
  public void close() {
    TestNode.closeAll(nodes.values());
  }
}
