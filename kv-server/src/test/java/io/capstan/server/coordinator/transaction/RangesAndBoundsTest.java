package io.capstan.server.coordinator.transaction;

import static io.capstan.server.coordinator.transaction.FaultyNode.add;
import static io.capstan.server.coordinator.transaction.FaultyNode.assertRefused;
import static io.capstan.server.coordinator.transaction.FaultyNode.get;
import static io.capstan.server.coordinator.transaction.FaultyNode.header;
import static io.capstan.server.coordinator.transaction.FaultyNode.put;
import static io.capstan.server.core.Commands.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.ring.KeyRanges;
import io.capstan.server.testing.Await;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Transact.Step;
import io.capstan.v1.TransactResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Range checks and bounded increments over plain gRPC. */
class RangesAndBoundsTest extends FaultyNodeFixture {

  @Test
  void aPhantomInAnyShardFailsTheRange() {
    ByteString target = node.keyIn(0);
    for (int shard = 0; shard < 3; shard++) {
      Step range = unchanged(node, "phantom/");
      assertTrue(node.transact(range, put(node.keyIn(shard, "phantom/"), "")).getApplied());

      assertEquals(
          TransactResult.newBuilder().setFailedStep(1).build(),
          node.transact(put(target, "never"), range));
    }
    assertEquals("", node.read(target));
  }

  @Test
  void aRetryGetsItsOutcomeAlthoughItsOwnWritesFailItsConditions() {
    ByteString stock = node.keyIn(1);
    node.transact(put(stock, "1"));
    Step[] steps = {unchanged(node, "retry/"), put(node.keyIn(2, "retry/"), ""), take(stock, 0)};
    var keyed = header().setIdempotencyKey("order");

    TransactResult first = node.transact(keyed, steps).getResult();

    assertTrue(first.getApplied());
    assertEquals(first, node.transact(keyed, steps).getResult());
    assertEquals("0", node.read(stock));
    assertRefused(
        Failure.IDEMPOTENCY_KEY_REUSED,
        "different request",
        () -> node.transact(keyed, steps[0], steps[1], take(stock, -1)));
  }

  @Test
  void aRangeWithinAHashTagInvolvesOneShard() {
    node.admin.createKeyspace(
        CreateKeyspaceRequest.newBuilder()
            .setName("tagged")
            .setMode(Mode.MODE_STRONG)
            .setHashTags(true)
            .build());
    node.dropped = TransactionCommand::hasPrepare;
    Step.Builder empty = Step.newBuilder();
    empty.getCheckRangeBuilder().setPrefix(text("{ann}/"));
    Step[] steps = {empty.build(), put(text("{ann}/1"), "")};

    assertTrue(node.transact(header().setKeyspace("tagged"), steps).getResult().getApplied());
    assertFalse(node.transact(header().setKeyspace("tagged"), steps).getResult().getApplied());
  }

  @Test
  void theFirstRangeMayHaveNoKeyInTheShardOfItsPrefix() {
    for (int shard = 0; shard < 3; shard++) {
      ByteString key = node.keyIn(shard);
      Step.Builder empty = Step.newBuilder();
      empty.getCheckRangeBuilder().setStart(key).setEnd(KeyRanges.successor(key));

      assertTrue(node.transact(empty.build(), put(key, "")).getApplied());
      assertFalse(node.transact(empty.build(), put(key, "")).getApplied());
    }
  }

  @Test
  void tooManyRowsAreRefused() {
    Step.Builder range = Step.newBuilder();
    for (int i = 0; i <= Limits.TRANSACTION_ROWS_MAX; i++) {
      range.getCheckRangeBuilder().addRowsBuilder().setKey(text("r" + (100_000 + i)));
    }

    assertRefused(
        Failure.LIMIT_EXCEEDED,
        "TRANSACTION_ROWS_MAX",
        () -> node.transact(range.build(), put(node.keyIn(0), "")));
  }

  @Tag("slow")
  @Test
  void unresolvedIncrementsShareTheirRowAndAreVisibleToSnapshots() {
    ByteString a = node.keyIn(0);
    ByteString b = node.keyIn(2);
    node.transact(put(a, "5"));
    node.transact(put(b, "5"));
    node.dropped = TransactionCommand::hasResolve;

    assertTrue(node.transact(take(a, 0), take(b, 0)).getApplied());
    assertTrue(node.transact(take(b, 0), take(a, 0)).getApplied());
    ByteString session = node.transact(header(), take(a, 0), take(b, 0)).getHeader().getSession();

    node.transact(get(a), get(b))
        .getResultsList()
        .forEach(row -> assertEquals(text("2"), row.getRow().getValue()));
    heal();
    assertEquals(
        text("2"),
        node.read(header().setLevel(Level.LEVEL_SESSION).setSession(session), b)
            .getResult()
            .getValue());
  }

  @Test
  void buyersGetExactlyTheStock() {
    assertSellsOut(10, 3, 0);
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(longs = {0, 3_600_000})
  void aHundredBuyersGetExactlyTheStock(long ttlMillis) {
    assertSellsOut(100, 30, ttlMillis);
  }

  private static void assertSellsOut(int buyers, int units, long ttlMillis) {
    ByteString stock = node.keyIn(1);
    List<ByteString> orders = IntStream.range(0, buyers).mapToObj(i -> node.keyIn(i % 3)).toList();
    node.transact(expiring(stock, Integer.toString(units), ttlMillis));

    long sold =
        concurrently(
            buyers,
            buyer -> node.transact(put(orders.get(buyer), ""), take(stock, 0)).getApplied());

    assertEquals(units, sold);
    assertEquals("0", node.read(stock));
  }

  @Test
  void theRowsOfATransactionHaveOneExpiry() {
    List<ByteString> keys = List.of(node.keyIn(0), node.keyIn(1), node.keyIn(2));
    node.transact(keys.stream().map(key -> expiring(key, "", 3_600_000)).toArray(Step[]::new));

    assertEquals(
        1,
        keys.stream()
            .map(key -> node.read(header().setLevel(Level.LEVEL_STRONG), key).getResult())
            .distinct()
            .count());
  }

  @Tag("slow")
  @Test
  void customersGetAtMostThreeOrdersWhileAShardSplits(@TempDir Path own) throws IOException {
    try (FaultyNode splitting = new FaultyNode(own)) {
      splitting.admin.changeShards(
          ChangeShardsRequest.newBuilder()
              .setSplit(ChangeShardsRequest.Split.newBuilder().setShard(1).setAtSlice(128))
              .build());
      AtomicInteger customers = new AtomicInteger();
      Await.until(
          "orders were placed after the split",
          () -> {
            boolean split =
                splitting
                        .admin
                        .getCluster(GetClusterRequest.getDefaultInstance())
                        .getCurrentShardsList()
                        .stream()
                        .filter(shard -> shard.getSlices() > 0)
                        .count()
                    == 4;
            String customer = customers.incrementAndGet() + "/";
            assertEquals(3, concurrently(8, order -> order(splitting, customer, order)));
            return split;
          });
    }
  }

  private static boolean order(FaultyNode on, String customer, int number) {
    Step orders = unchanged(on, customer);
    return orders.getCheckRange().getRowsCount() < 3
        && (on.transact(put(text(customer + number), ""), orders).getApplied()
            || order(on, customer, number));
  }

  /** Returns the number of callers that succeed. */
  private static long concurrently(int callers, IntPredicate call) {
    ExecutorService threads = Executors.newCachedThreadPool();
    var calls =
        IntStream.range(0, callers)
            .mapToObj(i -> CompletableFuture.supplyAsync(() -> call.test(i), threads))
            .toList();
    threads.shutdown();
    return calls.stream().filter(CompletableFuture::join).count();
  }

  private static Step unchanged(FaultyNode on, String prefix) {
    Step.Builder step = Step.newBuilder();
    step.getScanBuilder().getScanBuilder().setPrefix(text(prefix)).setLimit(100);
    var rows = on.transact(step.build()).getResults(0).getPage().getRowsList();
    var check = step.getCheckRangeBuilder().setPrefix(text(prefix));
    rows.forEach(row -> check.addRowsBuilder().setKey(row.getKey()).setVersion(row.getVersion()));
    return step.build();
  }

  private static Step take(ByteString key, long min) {
    Step.Builder step = Step.newBuilder();
    step.getBoundedIncrementBuilder().setIncrement(add(key, -1).getIncrement()).setMin(min);
    return step.build();
  }

  private static Step expiring(ByteString key, String value, long ttlMillis) {
    return Step.newBuilder()
        .setPut(put(key, value).getPut().toBuilder().setTtlMillis(ttlMillis))
        .build();
  }
}
