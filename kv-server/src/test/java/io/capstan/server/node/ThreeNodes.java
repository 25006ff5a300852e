package io.capstan.server.node;

import io.capstan.server.strong.log.Await;
import io.capstan.v1.KeyValueGrpc.KeyValueBlockingStub;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A cluster of the nodes n1, n2 and n3 in this process, each of which can be stopped and started.
 *
 * <p>Not for use by several threads.
 */
public final class ThreeNodes implements AutoCloseable {
  private final List<TestNode> nodes = new ArrayList<>();
  private final List<KeyValueBlockingStub> stubs = new ArrayList<>();
  private final Map<Integer, Node> running = new HashMap<>();
  private final List<String> flags;

  /**
   * Starts none.
   *
   * @param flags of all nodes
   */
  public ThreeNodes(Path directory, String... flags) throws IOException {
    this.flags = List.of(flags);
    for (int i = 1; i <= 3; i++) {
      TestNode node = new TestNode(Files.createDirectory(directory.resolve("n" + i)));
      nodes.add(node);
      stubs.add(node.data());
    }
  }

  public TestNode node(int number) {
    return nodes.get(number - 1);
  }

  /** Has a node that is stopped start at other ports the next time. */
  void move(int number) {
    TestNode moved = new TestNode(node(number).directory);
    node(number).close();
    nodes.set(number - 1, moved);
    stubs.set(number - 1, moved.data());
  }

  public KeyValueBlockingStub data(int number) {
    return stubs.get(number - 1).withWaitForReady().withDeadlineAfter(2, TimeUnit.SECONDS);
  }

  public void start(int... numbers) throws IOException {
    List<String> members = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      members.add("n" + i + "=127.0.0.1:" + node(i).port);
    }
    for (int number : numbers) {
      List<String> all = new ArrayList<>();
      // The defaults. On a busy machine, votes do not arrive within a single node's short timeouts.
      all.add("--raft-first-election-timeout-min=300ms");
      all.add("--raft-first-election-timeout-max=600ms");
      all.addAll(flags);
      all.add("--node-id=n" + number);
      all.add("--initial-nodes=" + String.join(",", members));
      all.add("--timeout-request-max=2s");
      all.add("--timeout-drain=0");
      Node node = new Node(node(number).config(all.toArray(String[]::new)), Seams.system());
      running.put(number, node);
      node.start();
    }
  }

  public void stop(int number) {
    Node node = running.remove(number);
    if (node != null) {
      node.close();
    }
  }

  public Set<Integer> running() {
    return Set.copyOf(running.keySet());
  }

  public void awaitReady(int... numbers) {
    for (int number : numbers) {
      Await.until(
          "n" + number + " is ready", () -> node(number).page("/ready").statusCode() == 200);
    }
  }

  @Override
  public void close() {
    for (int i = 1; i <= 3; i++) {
      stop(i);
      node(i).close();
    }
  }
}
