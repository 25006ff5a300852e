package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.history.Event;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Threads;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.LongOperation;
import io.capstan.v1.Mode;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** SIGKILL of the receiver and then of the source of one snapshot, under writes. */
@Tag("slow")
@Tag("membership")
class ResumedSnapshotIT {
  private static final int ROWS = 480;
  private static final int VALUE_BYTES = 100_000;

  @RegisterExtension final Lab lab = new Lab();
  private final AtomicBoolean writing = new AtomicBoolean(true);

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void aSnapshotResumesAfterEitherSideIsKilled() throws Exception {
    ProcessCluster cluster =
        lab.cluster(
            3,
            Map.of(
                "strong-shards",
                "1",
                "raft-log-flush-bytes",
                "256KiB",
                "raft-log-bytes-max",
                "256KiB"));
    Lab.createKeyspace(cluster, "ballast", Mode.MODE_STRONG);
    CapstanClient client = lab.client(cluster.addresses());
    cluster.node("n3").kill();
    load(client.keyspace("ballast"));
    Lab.AWAIT.until(
        () -> "the logs are purged",
        Lab.TIMEOUT,
        () ->
            cluster.othersThan("n3").stream()
                .allMatch(node ->
                    status(cluster, node).getShardsList().stream()
                        .anyMatch(shard -> shard.getLogBytes() < ROWS * VALUE_BYTES / 2)));
    Writes writes = lab.writes(client.keyspaceAsync("strong"), 1);
    FutureTask<Boolean> writer = startWriting(writes);

    ServerProcess receiver =
        cluster.add(cluster.node("n3").plan().with("storage-background-rate", "2MiB"));
    receiver.start();
    awaitSnapshot(cluster, snapshot -> snapshot.getDone() > snapshot.getTotal() / 3);
    Shell kv = new Shell();
    assertEquals(
        0,
        kv.run("admin", "node", "list", "--server", receiver.address(), "--timeout", "60s"),
        kv::err);
    assertTrue(kv.out().matches("(?s).*n3: snapshot of shard 0: .* left\n.*"), kv::out);
    receiver.kill();
    receiver.start();
    LongOperation resumed =
        awaitSnapshot(cluster, snapshot -> snapshot.getDone() > snapshot.getResumed());
    killSource(cluster);

    Lab.AWAIT.until(
        () -> "the snapshot is installed",
        Lab.TIMEOUT,
        () -> receiver.console().contains("Installed a snapshot"));
    cluster.awaitReady();
    writing.set(false);
    assertTrue(writer.get());
    long received = status(cluster, receiver).getCopiedBytes();
    Lab.measured(
        "kept %d of %d bytes, and received %d", resumed.getResumed(), resumed.getTotal(), received);
    assertTrue(
        received < 0.95 * ROWS * VALUE_BYTES, received + " bytes were received after the restart");

    receiver.kill(); // Its digest would be throttled too.
    cluster.add(receiver.plan().with("storage-background-rate", "1GiB")).start();
    cluster.awaitReady();
    Lab.awaitAgreement(client);
    Set<String> stored = Set.copyOf(Rows.values(client.keyspaceAsync("strong")));
    assertTrue(writes.acknowledged() > 0);
    writes.history().stream()
        .filter(event -> event.type() == Event.Type.OK)
        .forEach(event -> assertTrue(stored.contains(event.key()), event::toString));
  }

  private static void load(Keyspace ballast) {
    Random random = new Random(1);
    for (int row = 0; row < ROWS; row++) {
      byte[] value = new byte[VALUE_BYTES];
      random.nextBytes(value);
      ballast.put(("row" + row).getBytes(UTF_8), value);
    }
  }

  private FutureTask<Boolean> startWriting(Writes writes) {
    lab.<AutoCloseable>closing(() -> writing.set(false));
    var writer =
        new FutureTask<>(() -> {
          writes.add(() -> Poll.system().pause() && writing.get());
          writes.awaitAll();
          return true;
        });
    Threads.start("writer", writer);
    return writer;
  }

  /** Kills the source and the third node, which the receiver would otherwise turn to. */
  private static void killSource(ProcessCluster cluster) {
    ServerProcess source =
        cluster.othersThan("n3").stream()
            .filter(node ->
                Objects.requireNonNull(node.plan().data().resolve("copies").toFile().list()).length
                    > 0)
            .findFirst()
            .orElseThrow();
    cluster.othersThan("n3").forEach(ServerProcess::kill);
    awaitSnapshot(cluster, snapshot -> snapshot.getDone() < snapshot.getTotal());
    source.start();
    Lab.AWAIT.until(
        () -> "the source responds",
        Lab.TIMEOUT,
        () -> status(cluster, source).getShardsCount() > 0);
    cluster.node(source.id().equals("n1") ? "n2" : "n1").start();
  }

  private static LongOperation awaitSnapshot(
      ProcessCluster cluster, Predicate<LongOperation> condition) {
    List<LongOperation> found = new ArrayList<>();
    Lab.AWAIT.until(
        () -> "the snapshot makes progress",
        Lab.TIMEOUT,
        () ->
            found.addAll(
                status(cluster, cluster.node("n3")).getOperationsList().stream()
                    .filter(each -> each.getKind().equals("snapshot"))
                    .filter(condition)
                    .toList()));
    return found.get(0);
  }

  private static GetNodeStatusResponse status(ProcessCluster cluster, ServerProcess node) {
    try (NodeCalls calls = NodeCalls.to(cluster, node)) {
      return calls.status();
    } catch (StatusRuntimeException starting) {
      return GetNodeStatusResponse.getDefaultInstance();
    }
  }
}
