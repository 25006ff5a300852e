package io.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.NodeDigest;
import io.capstan.client.Quorum;
import io.capstan.client.RangeDeletion;
import io.capstan.client.RequestOptions;
import io.capstan.client.ScanRange;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.client.merge.AsyncMaps;
import io.capstan.client.merge.AsyncSets;
import io.capstan.client.merge.AsyncSiblings;
import io.capstan.client.merge.Seen;
import io.capstan.client.merge.Siblings;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.CounterState;
import io.capstan.log.v1.Tally;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.CrdtRead;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.SliceDigest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The space that CRDTs take on three real nodes, as seen through the byte-level client. */
@Tag("slow")
@Timeout(1200)
class CrdtStorageTest {
  private static final String KEYSPACE = "crdts";

  /** The tag of tests whose nodes fold CRDTs within seconds. */
  private static final String FOLDING = "folding";

  private static final byte[] KEY = bytes("hits");
  private static final Duration SHORT_LEASE = Duration.ofSeconds(1);
  private static final String[] FOLDED_SOON = {
    "--eventual-purge-after=1s",
    "--eventual-purge-start-delay=1s",
    "--eventual-clock-skew-max=1s",
    "--eventual-compare-interval=5s",
    "--timeout-request-max=5s"
  };

  @TempDir private Path directory;
  private ThreeNodes nodes;
  private CapstanClient client;
  private AsyncKeyspace rows;

  @BeforeEach
  void start(TestInfo test) throws IOException {
    String[] settings = test.getTags().contains(FOLDING) ? FOLDED_SOON : new String[0];
    nodes = ThreeNodes.serving(directory, settings);
    client = newClient();
    var unused =
        done(client.admin().createSiblingsKeyspace(KEYSPACE, KeyspaceOptions.getDefaultInstance()));
    rows = client.keyspaceAsync(KEYSPACE);
  }

  @AfterEach
  void stop() {
    client.close();
    nodes.close();
  }

  @Test
  void cyclingOverManyCountersAddsNoRowsAndNoTotals() {
    int count = 10_100;
    int rounds = 3;
    AsyncCounters counters = new AsyncCounters(rows);
    for (int round = 0; round < rounds; round++) {
      forEachKey(count, key -> counters.add(key, 1));
      awaitStoredRows(count);
    }

    forEachKey(
        count,
        key ->
            tally(key)
                .thenAccept(tally ->
                    assertEquals(
                        List.of((long) rounds),
                        tally.getWritersList().stream().map(Tally.Writer::getTotal).toList())));
  }

  @Test
  void aDeletedCounterStartsFromZero() {
    AsyncCounters counters = new AsyncCounters(rows);
    List<Runnable> deletions =
        List.of(
            () -> done(counters.delete(KEY)),
            () -> deletePrefix("hi"),
            () -> done(counters.delete(KEY)),
            () -> deletePrefix("hits"));
    for (int i = 0; i < deletions.size(); i++) {
      done(counters.add(KEY, 100));
      done(counters.add(KEY, 20, bytes("request-" + i)));
      deletions.get(i).run();
      assertEquals(0, count(KEY), "after deletion " + i);
      done(counters.add(KEY, 1));
      assertEquals(1, count(KEY), "after deletion " + i);
    }
  }

  @Test
  @Tag(FOLDING)
  void totalsAndRequestIdsAreFoldedAndStillCountOnce() {
    int clients = 20;
    for (int i = 0; i < clients; i++) {
      try (CapstanClient shortLived = newClient()) {
        AsyncCounters counters = new AsyncCounters(shortLived.keyspaceAsync(KEYSPACE), SHORT_LEASE);
        done(counters.add(KEY, 1));
        done(counters.add(KEY, 100, bytes("request-" + i)));
      }
    }
    long expected = clients * 101L;

    await(
        "all totals and request ids are folded",
        () -> {
          assertEquals(expected, count(KEY));
          CounterState state = done(observed(KEY));
          return state.getDeleted().getWritersCount() == 0 && state.getOffsetsCount() == 0;
        });
    awaitStoredRows(1 + clients); // the state, and a marker per request id

    AsyncCounters counters = new AsyncCounters(rows, SHORT_LEASE);
    done(counters.add(KEY, 100, bytes("request-0")));
    assertEquals(expected, count(KEY));
    done(counters.delete(KEY));
    awaitStoredRows(clients);
    done(counters.add(KEY, 100, bytes("request-1")));
    done(counters.add(KEY, 1));
    assertEquals(1, count(KEY));
  }

  @Test
  @Tag(FOLDING)
  void deletedAndExpiredCrdtsLeaveNoRows() {
    AsyncSiblings siblings = new AsyncSiblings(rows);
    AsyncSets sets = new AsyncSets(rows);
    AsyncMaps maps = new AsyncMaps(rows);
    AsyncCounters counters = new AsyncCounters(rows, SHORT_LEASE);
    byte[] kept = bytes("kept");
    for (byte[] key : List.of(KEY, bytes("prefixed"), kept)) {
      var unused = done(siblings.put(key, key, Duration.ZERO, Seen.NOTHING));
      done(sets.add(key, key));
      done(maps.put(key, key, key, Duration.ZERO));
      done(counters.add(key, 100));
    }
    awaitStoredRows(12);

    var unused = done(siblings.put(bytes("expiring"), KEY, Duration.ofSeconds(1), Seen.NOTHING));
    done(maps.put(bytes("expiring"), KEY, KEY, Duration.ofSeconds(1)));
    done(siblings.delete(KEY, done(siblings.get(KEY)).seen()));
    assertTrue(done(sets.remove(KEY, KEY)));
    assertTrue(done(maps.remove(KEY, KEY)));
    done(counters.delete(KEY));
    deletePrefix("prefixed");

    awaitStoredRows(4);
    assertEquals(1, done(siblings.get(kept)).values().size());
    assertTrue(done(sets.contains(kept, kept)));
    assertEquals(1, done(maps.get(kept)).value().size());
    assertEquals(100, count(kept));
    done(counters.add(KEY, 1));
    assertEquals(1, count(KEY));
    done(sets.add(KEY, KEY));
    assertTrue(done(sets.contains(KEY, KEY)));
  }

  @Test
  void aStateAboveTheSizeLimitIsMergedReadAndShrunk() throws IOException {
    AsyncSiblings siblings = new AsyncSiblings(rows);
    RequestOptions one = RequestOptions.DEFAULT.withQuorum(Quorum.ONE);
    awaitStoredRows(0);
    nodes.stop(2);
    nodes.stop(3);
    putLargeSiblings(new AsyncSiblings(rows.in(client.newSession()).with(one)), 0);
    nodes.stop(1);
    nodes.start(2);
    nodes.start(3);
    putLargeSiblings(siblings, 4);
    nodes.stop(3);
    nodes.start(1);
    await("both sides are merged", () -> done(siblings.get(KEY)).values().size() == 8);
    nodes.start(3); // receives the merged state
    awaitStoredRows(1);

    Siblings merged = done(siblings.get(KEY));
    assertEquals(
        IntStream.range(0, 8)
            .mapToObj(i -> ByteString.copyFrom(largeValue(i)))
            .collect(Collectors.toSet()),
        merged.values().stream()
            .map(value -> ByteString.copyFrom(value.bytes()))
            .collect(Collectors.toSet()));
    CompletionException refusal =
        assertThrows(
            CompletionException.class,
            () -> done(siblings.put(KEY, KEY, Duration.ZERO, Seen.NOTHING)));
    assertEquals(Failure.LIMIT_EXCEEDED, CapstanException.from(refusal).failure());

    var unused = done(siblings.put(KEY, KEY, Duration.ZERO, merged.seen()));
    awaitStoredRows(1);
    assertEquals(
        List.of(KEY.length),
        done(siblings.get(KEY)).values().stream().map(value -> value.bytes().length).toList());
  }

  @Test
  void aReturningNodeGetsTheUpdatesThatItMissed() throws IOException {
    AsyncSets sets = new AsyncSets(rows);
    done(sets.add(KEY, bytes("removed")));
    awaitStoredRows(1);
    nodes.stop(3);
    done(sets.add(KEY, bytes("first")));
    assertTrue(done(sets.remove(KEY, bytes("removed"))));
    done(sets.add(KEY, bytes("second")));
    await("hints are kept", () -> hints() > 0);

    nodes.start(3);
    await("the hints are delivered", () -> hints() == 0);
    awaitStoredRows(1);
    nodes.stop(1);
    nodes.stop(2);

    AsyncKeyspace alone =
        rows.with(RequestOptions.DEFAULT.withLevel(Level.EVENTUAL).withQuorum(Quorum.ONE));
    assertEquals(
        Set.of(ByteString.copyFromUtf8("first"), ByteString.copyFromUtf8("second")),
        done(new AsyncSets(alone).get(KEY)).value());
  }

  private long hints() {
    return Stream.of("n1", "n2")
        .flatMap(node -> done(client.admin().nodeStatus(node)).getHintsList().stream())
        .mapToLong(hints -> hints.getRows())
        .sum();
  }

  private static void putLargeSiblings(AsyncSiblings siblings, int first) {
    for (int i = first; i < first + 4; i++) {
      var unused = done(siblings.put(KEY, largeValue(i), Duration.ZERO, Seen.NOTHING));
    }
  }

  private static byte[] largeValue(int seed) {
    byte[] value = new byte[1_000_000];
    Randoms.seeded(seed).nextBytes(value);
    return value;
  }

  private static void forEachKey(int count, Function<byte[], CompletionStage<?>> request) {
    int batch = 100;
    for (int from = 0; from < count; from += batch) {
      IntStream.range(from, Math.min(count, from + batch))
          .mapToObj(i -> request.apply(bytes("counter-" + i)))
          .toList()
          .forEach(CrdtStorageTest::done);
    }
  }

  private void deletePrefix(String prefix) {
    RangeDeletion deletion = rows.deleteRange(ScanRange.prefix(bytes(prefix)));
    await("the prefix is deleted", () -> done(deletion.nextStep()).isDone());
  }

  private long count(byte[] key) {
    return done(new AsyncCounters(rows).get(key)).value();
  }

  private CompletionStage<Tally> tally(byte[] key) {
    return observed(key).thenApply(CounterState::getDeleted);
  }

  /** Returns what a deletion would subtract: the tally, and an offset per unfolded request id. */
  private CompletionStage<CounterState> observed(byte[] key) {
    return rows.crdt(new CrdtKey(ByteString.copyFrom(key), PartKey.Kind.COUNT))
        .read(CrdtRead.newBuilder().setWantContext(true).build())
        .thenApply(read -> {
          try {
            // The context starts with a fingerprint of the counter's key.
            return CounterState.parseFrom(read.value().getContext().substring(Long.BYTES));
          } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
          }
        });
  }

  /** Waits until all nodes have the same rows, and this many of them including tombstones. */
  private void awaitStoredRows(long expected) {
    AtomicReference<Object> seen = new AtomicReference<>("nothing");
    BooleanSupplier reached =
        () -> {
          try {
            List<NodeDigest> digests = done(client.admin().digest());
            List<Long> counts =
                digests.stream()
                    .map(node -> node.slices().stream().mapToLong(SliceDigest::getRows).sum())
                    .toList();
            seen.set(counts);
            return counts.equals(List.of(expected, expected, expected))
                && digests.stream().map(NodeDigest::slices).distinct().count() == 1;
          } catch (CompletionException notYet) {
            seen.set(notYet);
            return false;
          }
        };
    assertTrue(
        holdsSoon(reached),
        () -> "expected %d equal rows on each node, last seen: %s".formatted(expected, seen));
  }

  private static void await(String what, BooleanSupplier condition) {
    assertTrue(holdsSoon(condition), () -> "timed out waiting until: " + what);
  }

  private static boolean holdsSoon(BooleanSupplier condition) {
    // Digests are expensive, and frequent ones slow the garbage collection that is awaited.
    return new Poll(Ticker.system(), Duration.ofSeconds(1)).until(Duration.ofMinutes(8), condition);
  }

  private CapstanClient newClient() {
    return CapstanClient.builder().seeds(nodes.addresses()).deadline(Duration.ofMinutes(1)).build();
  }

  private static <T> T done(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
