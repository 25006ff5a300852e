package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.failure;
import static io.capstan.jepsen.e2e.Lab.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.WriteOutcome;
import io.capstan.client.WriteResult;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks that all later leaders report the same outcomes for in-flight writes, including a leader
 * restored from a snapshot.
 */
@Tag("slow")
@Tag("consistency")
class LeaderChangesIT {
  private static final byte[] COUNTER = "counter".getBytes(UTF_8);
  private static final int IN_FLIGHT = 10;
  private static final Duration INCREMENT_DEADLINE = Duration.ofMillis(700);
  private static final byte[] LARGE = new byte[20_000];

  /** Enough rows to far exceed the log's size limit. */
  private static final int LARGE_ROWS = 50;

  private static final Map<String, String> SHORT_LOGS =
      Map.of(
          "strong-shards", "1",
          "raft-log-flush-bytes", "64KiB",
          "raft-log-bytes-max", "64KiB",
          "raft-check-interval", "1s");

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void inFlightIncrementsApplyOnceAcrossLeaderChangesAndASnapshot() {
    ProcessCluster cluster = lab.cluster(3, SHORT_LOGS);
    CapstanClient other = lab.client(cluster.addresses());
    AsyncKeyspace counters = lab.client(cluster.addresses()).keyspaceAsync("strong");
    assertEquals(1, get(counters.increment(COUNTER, 1)).value().value());
    ServerProcess first = Lab.leader(cluster, 0);
    ServerProcess second = cluster.othersThan(first.id()).get(0);
    ServerProcess lagging = cluster.othersThan(first.id()).get(1);
    lagging.kill();

    second.pause();
    List<UnknownWrite> unknown = unanswered(counters);
    first.kill();
    second.resume();
    first.start();
    lead(cluster, second);
    for (UnknownWrite write : unknown.subList(unknown.size() / 2, unknown.size())) {
      assertInstanceOf(WriteResult.Increment.class, get(counters.retry(write)).value());
    }
    List<String> answers = answers(other, unknown);
    long happened = answers.stream().filter(answer -> !answer.equals("FENCED")).distinct().count();
    assertEquals(1 + happened, value(other));

    purgeLogs(cluster, other, List.of(first, second));
    lagging.start();
    Lab.AWAIT.until(
        () -> lagging.id() + " installs a snapshot: " + lagging.tail(20),
        Lab.TIMEOUT,
        () -> lagging.console().contains("Installed a snapshot of shard 0 at"));
    for (ServerProcess next : List.of(lagging, first)) {
      lead(cluster, next);
      assertEquals(answers, answers(other, unknown), () -> "by " + next.id());
      assertEquals(1 + happened, value(other));
    }
    Lab.measured("leader changes: %d increments in flight, %s", unknown.size(), answers);
  }

  /**
   * Sends increments that reach only the leader and time out. The result omits those that were
   * refused while they waited behind an uncommitted entry, which the counter must not include.
   */
  private static List<UnknownWrite> unanswered(AsyncKeyspace counters) {
    AsyncKeyspace hasty = counters.with(RequestOptions.DEFAULT.withDeadline(INCREMENT_DEADLINE));
    List<CompletionStage<?>> sent =
        IntStream.range(0, IN_FLIGHT)
            .<CompletionStage<?>>mapToObj(i -> hasty.increment(COUNTER, 1))
            .toList();
    List<UnknownWrite> unknown =
        sent.stream().flatMap(each -> UnknownWrite.of(failure(each)).stream()).toList();
    assertFalse(unknown.isEmpty(), "no increment reached the log");
    return unknown;
  }

  /** Restarts leaders until the given node is elected. */
  private static void lead(ProcessCluster cluster, ServerProcess wanted) {
    cluster.nodes().stream()
        .filter(ServerProcess::isAlive)
        .forEach(n -> cluster.awaitReady(n.id()));
    for (ServerProcess leader = Lab.leader(cluster, 0);
        !wanted.equals(leader);
        leader = Lab.leader(cluster, 0)) {
      // A leader hands over to a responsive follower, and always to the same one of two equals.
      List<ServerProcess> rivals =
          cluster.othersThan(leader.id()).stream()
              .filter(node -> !node.equals(wanted) && node.isAlive())
              .toList();
      rivals.forEach(ServerProcess::pause);
      Await.sleep(Duration.ofSeconds(2));
      leader.stop();
      rivals.forEach(ServerProcess::resume);
      leader.start();
      cluster.awaitReady(leader.id());
    }
  }

  private static List<String> answers(CapstanClient client, List<UnknownWrite> writes) {
    return writes.stream()
        .map(write -> answer(get(client.outcome(write.requestId(), Lab.TIMEOUT))))
        .toList();
  }

  /** Returns the result of an increment, or the reason that it was not applied. */
  private static String answer(WriteOutcome outcome) {
    return outcome instanceof WriteOutcome.Done done
        ? "" + assertInstanceOf(WriteResult.Increment.class, done.result()).value()
        : assertInstanceOf(WriteOutcome.Never.class, outcome).failure().name();
  }

  private static long value(CapstanClient client) {
    RequestOptions strong = RequestOptions.DEFAULT.withLevel(Level.STRONG);
    byte[] value =
        get(client.keyspaceAsync("strong").with(strong).get(COUNTER)).value().orElseThrow().bytes();
    return Long.parseLong(new String(value, UTF_8));
  }

  /** Writes large rows, and waits until the nodes have purged their logs. */
  private static void purgeLogs(
      ProcessCluster cluster, CapstanClient client, List<ServerProcess> nodes) {
    for (int i = 0; i < LARGE_ROWS; i++) {
      var unused = get(client.keyspaceAsync("strong").put(("row " + i).getBytes(UTF_8), LARGE));
    }
    Lab.AWAIT.until(
        () -> "the logs are short again",
        Lab.TIMEOUT,
        () -> nodes.stream().allMatch(node -> logBytes(cluster, node) < LARGE_ROWS * 10_000));
  }

  private static long logBytes(ProcessCluster cluster, ServerProcess node) {
    try (NodeCalls calls = NodeCalls.to(cluster, node)) {
      return calls.status().getShards(0).getLogBytes();
    }
  }
}
