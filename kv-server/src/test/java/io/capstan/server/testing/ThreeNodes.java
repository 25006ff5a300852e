package io.capstan.server.testing;

import io.capstan.server.node.Seams;
import io.capstan.v1.KeyValueGrpc.KeyValueBlockingStub;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A cluster of the nodes n1, n2 and n3 in this process, each of which can be stopped and started.
 *
 * <p>Not thread-safe.
 */
public final class ThreeNodes implements AutoCloseable {
  private final List<TestNode> nodes = new ArrayList<>();
  private final List<KeyValueBlockingStub> stubs = new ArrayList<>();
  private final Set<Integer> running = new HashSet<>();
  private final List<String> flags = new ArrayList<>();
  private List<String> regions = List.of();

  /** Plans a cluster whose requests time out after two seconds, and starts no node. */
  public ThreeNodes(Path directory, String... flags) throws IOException {
    this(directory, List.of("--timeout-request-max=2s", "--timeout-drain=0"), flags);
  }

  private ThreeNodes(Path directory, List<String> timeouts, String... more) throws IOException {
    // The defaults. On a busy machine, votes do not arrive within a single node's short timeouts.
    flags.add("--raft-first-election-timeout-min=300ms");
    flags.add("--raft-first-election-timeout-max=600ms");
    flags.addAll(timeouts);
    flags.addAll(List.of(more));
    for (int i = 1; i <= 3; i++) {
      TestNode node = new TestNode(Files.createDirectory(directory.resolve("n" + i)));
      nodes.add(node);
      stubs.add(node.data());
    }
  }

  /** Starts a cluster with default timeouts, and blocks until each node reaches both others. */
  public static ThreeNodes serving(Path directory, String... flags) throws IOException {
    return serving(directory, List.of(), flags);
  }

  /** Starts a serving cluster whose nodes n1, n2 and n3 are in the given regions. */
  public static ThreeNodes serving(Path directory, List<String> regions, String... flags)
      throws IOException {
    ThreeNodes cluster = new ThreeNodes(directory, List.of(), flags).inRegions(regions);
    cluster.start(1, 2, 3);
    cluster.awaitReady(1, 2, 3);
    for (TestNode node : cluster.nodes) {
      Await.untilPollingSlowly(
          "the node reaches the replicas of both others",
          () -> node.page("/metrics").body().contains("capstan_eventual_reachable_peers 2"));
    }
    return cluster;
  }

  /** Sets the regions with which n1, n2 and n3 start. */
  public ThreeNodes inRegions(List<String> regions) {
    this.regions = List.copyOf(regions);
    return this;
  }

  public TestNode node(int number) {
    return nodes.get(number - 1);
  }

  /** Assigns new ports to a stopped node. */
  public void move(int number) {
    TestNode moved = new TestNode(node(number).directory);
    node(number).close();
    nodes.set(number - 1, moved);
    stubs.set(number - 1, moved.data());
  }

  public KeyValueBlockingStub data(int number) {
    return stubs.get(number - 1).withWaitForReady().withDeadlineAfter(2, TimeUnit.SECONDS);
  }

  public List<String> addresses() {
    return nodes.stream().map(node -> node.address).toList();
  }

  /** Starts nodes without waiting until they are ready. */
  public void start(int... numbers) throws IOException {
    for (int number : numbers) {
      start(number, Seams.system());
    }
  }

  public void start(int number, Seams seams, String... ownFlags) throws IOException {
    List<String> all = new ArrayList<>(flags);
    all.addAll(List.of(ownFlags));
    all.add("--node-id=n" + number);
    all.add(
        "--initial-nodes=n1=%s,n2=%s,n3=%s"
            .formatted(node(1).address, node(2).address, node(3).address));
    if (!regions.isEmpty()) {
      all.add("--region=" + regions.get(number - 1));
    }
    running.add(number);
    node(number).launch(seams, all.toArray(String[]::new));
  }

  public void stop(int number) {
    running.remove(number);
    node(number).stop();
  }

  public Set<Integer> running() {
    return Set.copyOf(running);
  }

  public void awaitReady(int... numbers) {
    for (int number : numbers) {
      node(number).awaitReady();
    }
  }

  @Override
  public void close() {
    running.clear();
    TestNode.closeAll(nodes);
  }
}
