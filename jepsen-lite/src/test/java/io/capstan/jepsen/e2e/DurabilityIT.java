package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.measured;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.error.Failure;
import io.capstan.jepsen.checker.SetChecker;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.history.Operation;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
@Tag("storage")
@Order(SharedCluster.CLASS_ORDER)
class DurabilityIT {
  private static final String KEYSPACE = "durability";
  private static final int ROWS = 1_000;
  private static final byte[] ORDER = "order".getBytes(UTF_8);
  private static final RequestOptions EVENTUAL = RequestOptions.DEFAULT.withLevel(Level.EVENTUAL);

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void rowsSurviveAFullRestartAndALoneNodeServesNoOlderState() throws InterruptedException {
    ProcessCluster cluster = lab.sharedCluster();
    Lab.createKeyspace(cluster, KEYSPACE, Mode.MODE_STRONG);
    CapstanClient client = lab.client(cluster.addresses());
    AsyncKeyspace keyspace = client.keyspaceAsync(KEYSPACE);
    Writes writes = lab.writes(keyspace, 64);
    writes.add(() -> writes.acknowledged() < ROWS);
    writes.awaitAll();
    Lab.awaitAgreement(client); // n1 may be a follower that lags

    long began = System.nanoTime();
    cluster.nodes().parallelStream().forEach(ServerProcess::stop);
    assertEquals(
        writes.acknowledged(),
        restartN1AndScan(cluster).size(),
        "rows on n1 while its peers are down");
    long stopped = System.nanoTime();
    cluster.start();
    long started = System.nanoTime();

    List<String> values =
        Rows.values(keyspace.with(RequestOptions.DEFAULT.withLevel(Level.STRONG)));
    Verdict verdict = SetChecker.of(Operation.of(writes.history())).check(new HashSet<>(values));
    assertTrue(verdict.isValid(), verdict.reason());
    assertEquals(writes.acknowledged(), values.size(), "rows after the restart");
    measured(
        "graceful restart: %d rows kept; all stopped in %d ms, serving again after %d ms",
        values.size(),
        TimeUnit.NANOSECONDS.toMillis(stopped - began),
        TimeUnit.NANOSECONDS.toMillis(started - stopped));
    assertLoneNodeRefusesReadsAfterCrash(cluster, keyspace);
  }

  private List<String> restartN1AndScan(ProcessCluster cluster) {
    cluster.node("n1").start();
    return Rows.values(keyspaceOnN1(cluster, Lab.TIMEOUT).with(EVENTUAL));
  }

  /** After the crash, the node's last writes are in its Raft log but not yet in its row store. */
  private void assertLoneNodeRefusesReadsAfterCrash(
      ProcessCluster cluster, AsyncKeyspace keyspace) {
    Lab.get(keyspace.put(ORDER, "paid".getBytes(UTF_8)));
    Lab.awaitAgreement(lab.client(cluster.addresses()));
    cluster.killAll();
    cluster.node("n1").start();
    AsyncKeyspace alone = keyspaceOnN1(cluster, Duration.ofSeconds(1));
    for (AsyncKeyspace reader : List.of(alone, alone.with(EVENTUAL))) {
      Lab.AWAIT.until(
          () -> "n1 refuses with NOT_CAUGHT_UP",
          Lab.TIMEOUT,
          () -> Lab.failure(reader.get(ORDER)).failure() == Failure.NOT_CAUGHT_UP);
    }
  }

  /** Returns the keyspace through a new client and session whose only seed is n1. */
  private AsyncKeyspace keyspaceOnN1(ProcessCluster cluster, Duration deadline) {
    List<String> first = List.of(cluster.node("n1").address());
    return lab.client(CapstanClient.builder().seeds(first).deadline(deadline))
        .keyspaceAsync(KEYSPACE);
  }
}
