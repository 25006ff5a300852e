package io.capstan.server.coordinator.transaction;

import static io.capstan.server.coordinator.transaction.FaultyNode.absent;
import static io.capstan.server.coordinator.transaction.FaultyNode.add;
import static io.capstan.server.coordinator.transaction.FaultyNode.assertRefused;
import static io.capstan.server.coordinator.transaction.FaultyNode.delete;
import static io.capstan.server.coordinator.transaction.FaultyNode.get;
import static io.capstan.server.coordinator.transaction.FaultyNode.header;
import static io.capstan.server.coordinator.transaction.FaultyNode.in;
import static io.capstan.server.coordinator.transaction.FaultyNode.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import io.capstan.v1.Transact.Step;
import io.capstan.v1.TransactResult;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Transactions over plain gRPC. */
class TransactTest extends FaultyNodeFixture {
  private ByteString a;
  private ByteString b;
  private ByteString c;

  @BeforeEach
  void chooseKeys() {
    a = node.keyIn(0);
    b = node.keyIn(1);
    c = node.keyIn(2);
  }

  @Test
  void writesSpanShardsAndKeyspacesAndApplyOncePerKey() {
    node.admin.createKeyspace(
        CreateKeyspaceRequest.newBuilder().setName("other").setMode(Mode.MODE_STRONG).build());
    Step[] steps = {add(b, 1), in("other", add(b, 2)), add(a, 3), absent(c)};
    TransactResult first = node.transact(header().setIdempotencyKey("once"), steps).getResult();
    node.transact(put(c, "breaks the condition"));

    assertEquals(first, node.transact(header().setIdempotencyKey("once"), steps).getResult());
    TransactResult rows = node.transact(get(b), in("other", get(b)), get(a));
    assertEquals(List.of("1", "2", "3"), values(rows));
    for (int i = 0; i < 3; i++) {
      assertEquals(first.getResults(0).getVersion(), first.getResults(i).getVersion());
      assertEquals(first.getResults(0).getVersion(), rows.getResults(i).getRow().getVersion());
    }
  }

  @Test
  void aFailedStepInAnyShardWritesNothing() {
    ByteString version = node.transact(put(b, "text")).getResults(0).getVersion();
    double conflicts = node.metric("conflicts_total");

    assertEquals(
        TransactResult.newBuilder().setFailedStep(2).setFailedVersion(version).build(),
        node.transact(add(a, 1), add(c, 1), absent(b)));
    assertFalse(node.transact(absent(b), add(a, 1), add(c, 1)).getApplied());
    assertRefused(
        Failure.NOT_A_NUMBER, "step 2", () -> node.transact(add(a, 1), add(b, 1), add(c, 1)));

    assertEquals(List.of("", "text", ""), values(node.transact(get(a), get(b), get(c))));
    assertEquals(conflicts + 2, node.metric("conflicts_total"));
  }

  @Test
  void singleShardWritesAndUncontendedReadsNeedNoIntent() {
    node.dropped = TransactionCommand::hasPrepare;

    assertTrue(node.transact(add(a, 1), add(node.keyIn(0), 1)).getApplied());
    assertEquals(List.of("1", ""), values(node.transact(get(a), get(b))));
  }

  @Test
  void invalidTransactionsAreRefused() {
    assertRefused(Failure.INVALID_ARGUMENT, "empty", () -> node.transact());
    assertRefused(
        Failure.INVALID_ARGUMENT,
        "each key once",
        () -> node.transact(absent(a), in("strong", add(a, 1))));
    assertRefused(
        Failure.INVALID_ARGUMENT, "both get and write", () -> node.transact(get(a), add(b, 1)));
    assertRefused(Failure.INVALID_ARGUMENT, "first step", () -> node.transact(in("other", get(a))));
    assertRefused(
        Failure.INVALID_ARGUMENT, "unknown kind", () -> node.transact(Step.getDefaultInstance()));
    assertRefused(
        Failure.KEYSPACE_UNKNOWN, "typo", () -> node.transact(add(a, 1), in("typo", add(a, 1))));
    assertRefused(
        Failure.OPERATION_UNSUPPORTED,
        "EVENTUAL",
        () -> node.transact(add(a, 1), in("eventual", put(a, ""))));
    assertRefused(
        Failure.OPERATION_UNSUPPORTED,
        "EVENTUAL",
        () -> node.transact(header().setKeyspace("eventual"), put(a, "")));
    assertRefused(
        Failure.LIMIT_EXCEEDED,
        "512",
        () ->
            node.transact(
                Stream.generate(() -> get(node.keyIn(0))).limit(513).toArray(Step[]::new)));
    assertEquals("", node.read(a));
  }

  @Test
  void aTransactionMayFillAFrame() {
    List<ByteString> keys = List.of(a, b, node.keyIn(1), node.keyIn(1));
    String large = "v".repeat(1_040_000);

    assertTrue(
        node.transact(keys.stream().map(key -> put(key, large)).toArray(Step[]::new)).getApplied());

    assertEquals(
        Collections.nCopies(4, large),
        values(node.transact(keys.stream().map(FaultyNode::get).toArray(Step[]::new))));
    node.transact(put(c, large));
    assertRefused(
        Failure.LIMIT_EXCEEDED,
        "fewer keys",
        () ->
            node.transact(
                Stream.concat(keys.stream(), Stream.of(c))
                    .map(FaultyNode::get)
                    .toArray(Step[]::new)));
  }

  /**
   * Before each shard is read, the row moves to the other one, so that both rounds find nothing.
   */
  @Test
  void aReadBeforeTheUpgradeFindsARowThatKeepsMoving() {
    ExecutorService mover = Executors.newSingleThreadExecutor();
    node.calls =
        own ->
            (shard, command, deadline) ->
                !command.getTransaction().hasRead()
                    ? own.call(shard, command, deadline)
                    : CompletableFuture.supplyAsync(
                        () -> {
                          node.transact(
                              delete(shard == 0 ? a : b), put(shard == 0 ? b : a, "token"));
                          return own.call(shard, command, deadline).toCompletableFuture().join();
                        },
                        mover);

    assertEquals("token", String.join("", node.readWithoutSnapshots(a, b)));
    mover.shutdown();
  }

  @Test
  void contendedTransfersInAllOrdersKeepTheTotal() throws InterruptedException, ExecutionException {
    node.transact(add(a, 0), add(b, 0), add(c, 0));
    ExecutorService clients = Executors.newCachedThreadPool();
    List<Callable<Long>> work =
        IntStream.range(0, 8)
            .<Callable<Long>>mapToObj(seed -> () -> transferAndAudit(new Random(seed)))
            .toList();

    long added = 0;
    for (Future<Long> client : clients.invokeAll(work)) {
      added += client.get();
    }

    clients.shutdown();
    assertEquals(Long.toString(added), node.read(a));
    node.awaitFinished();
  }

  /** Returns the net amount that was added to the first account. */
  private long transferAndAudit(Random random) {
    List<ByteString> keys = new ArrayList<>(List.of(a, b, c));
    long added = 0;
    for (int i = 0; i < 8; i++) {
      Collections.shuffle(keys, random);
      assertTrue(
          node.transact(add(keys.get(0), -2), add(keys.get(1), 1), add(keys.get(2), 1))
              .getApplied());
      added += keys.get(0).equals(a) ? -2 : 1;
      assertEquals(
          0,
          values(node.transact(keys.stream().map(FaultyNode::get).toArray(Step[]::new))).stream()
              .mapToLong(Long::parseLong)
              .sum());
    }
    return added;
  }

  private static List<String> values(TransactResult rows) {
    return rows.getResultsList().stream()
        .map(row -> row.getRow().getValue().toStringUtf8())
        .toList();
  }
}
