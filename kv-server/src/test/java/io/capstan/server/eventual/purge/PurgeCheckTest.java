package io.capstan.server.eventual.purge;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.ExpiryMark;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One key on three replicas, with rows given by their timestamps. The purge cutoff is 100. */
@Timeout(60)
class PurgeCheckTest {
  private static final ReplicaKey KEY = new ReplicaKey(2, 3, ByteString.copyFromUtf8("k"));
  private static final Row EXPIRED =
      new Row(0, 150, new Stamp(HybridTime.ofMillis(50), 0, 0, 0), ByteString.EMPTY);

  private final List<FakeReplica> replicas = Stream.generate(FakeReplica::new).limit(3).toList();

  @AfterEach
  void close() {
    replicas.forEach(FakeReplica::close);
  }

  @ParameterizedTest
  @CsvSource({
    // 0: the replica has no row of the key
    "0, 0, 0, true",
    "50, 50, 50, true",
    "50, 50, 0, false",
    "50, 50, 40, false",
    "50, 150, 50, true",
    "0, 150, 0, true",
    "50, 150, 0, false",
    "50, 150, 40, false",
    "150, 160, 170, true",
  })
  void allReplicasMustAgreeOnRowsBeforeTheCutoff(long first, long second, long third, boolean same)
      throws Exception {
    List<Long> millis = List.of(first, second, third);
    for (int i = 0; i < 3; i++) {
      if (millis.get(i) > 0) {
        Stamp stamp = new Stamp(HybridTime.ofMillis(millis.get(i)), 0, 0, 0);
        replicas.get(i).with(KEY, Row.of(stamp, ByteString.EMPTY));
      }
    }
    assertEquals(same, areSame());
  }

  @ParameterizedTest
  @CsvSource({"0", "1048576"})
  void aRecentRowCannotHideAnOldOneThatOtherReplicasMissed(int bytes) throws Exception {
    // A session that wrote at 50 stops looking for its row once the cutoff has passed it.
    replicas.forEach(replica -> replica.with(KEY, row(40, 0)));
    replicas.get(1).with(KEY, row(50, 0)).with(KEY, row(150, bytes));
    assertEquals(true, areSame());
    for (FakeReplica replica : replicas) {
      assertEquals(Optional.of(row(150, 0).version()), replica.held(KEY).map(Row::version));
    }
  }

  @Test
  void aLargeBacklogIsLeftToAntiEntropy() throws Exception {
    for (int i = 0; i < 12; i++) {
      replicas
          .get(0)
          .with(new ReplicaKey(2, 3, ByteString.copyFromUtf8("k" + i)), row(150, 1 << 20));
    }
    assertEquals(false, areSame());
  }

  private static Row row(long millis, int bytes) {
    return Row.of(
        new Stamp(HybridTime.ofMillis(millis), 0, 0, 0), ByteString.copyFrom(new byte[bytes]));
  }

  private boolean areSame() throws Exception {
    PurgeCheck rows =
        new PurgeCheck(PeerTimeout.of(Duration.ofSeconds(10)), Randoms.seeded(1), bytes -> true);
    return rows.areSame(2, 3, List.copyOf(replicas), 100);
  }

  @ParameterizedTest
  @CsvSource({"60, 0, true", "99, 0, true", "100, 0, false", "60, 40, false"})
  void purgeableRowsNeedNotBeOnAllReplicas(long expiryMillis, long staysMillis, boolean same)
      throws Exception {
    Stamp stamp = new Stamp(HybridTime.ofMillis(50), 0, 0, 0);
    replicas.get(0).with(KEY, new Row(0, expiryMillis, stamp, ByteString.EMPTY));
    replicas.get(1).with(KEY, Row.tombstone(new Stamp(HybridTime.ofMillis(70), 0, 0, 0)));
    if (staysMillis > 0) {
      Stamp earlier = new Stamp(HybridTime.ofMillis(staysMillis), 0, 0, 0);
      replicas.get(2).with(KEY, Row.of(earlier, ByteString.EMPTY));
    }
    assertEquals(same, areSame());
  }

  @Test
  void replicasNeedNotDiscardAnExpiredValueAtTheSameTime() throws Exception {
    Row value = new Row(0, 150, new Stamp(HybridTime.ofMillis(50), 0, 0, 0), ByteString.EMPTY);
    replicas.get(0).with(KEY, ExpiryMark.of(value));
    replicas.get(1).with(KEY, value);
    assertEquals(false, areSame(), "the third replica has neither");
    replicas.get(2).with(KEY, value);
    assertEquals(true, areSame());
  }

  @Test
  void pagesThatEndAtDifferentKeysHideNoMissingRow() throws Exception {
    replicas.get(1).distant(180);
    Row old = Row.of(new Stamp(HybridTime.ofMillis(50), 0, 0, 0), ByteString.EMPTY);
    Row recent = Row.of(new Stamp(HybridTime.ofMillis(150), 0, 0, 0), ByteString.EMPTY);
    for (int i = 0; i < 600; i++) {
      byte[] shared = new ReplicaKey(2, 3, ByteString.copyFromUtf8(i + "a")).toBytes();
      byte[] extra = new ReplicaKey(2, 3, ByteString.copyFromUtf8(i + "b")).toBytes();
      replicas.forEach(
          each -> each.store.write(new RowStore.Batch().put(shared, RowCodec.encode(shared, old))));
      replicas.get(1).store.write(new RowStore.Batch().put(extra, RowCodec.encode(extra, recent)));
    }
    assertEquals(true, areSame());

    replicas.get(2).with(KEY, old);
    assertEquals(false, areSame());
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void aCheckReachesTheLastOfManyKeysWhoseMarksDiffer(boolean isLastKeyEverywhere)
      throws Exception {
    fill(replicas.get(0), n -> n % 2 == 0 ? ExpiryMark.of(EXPIRED) : EXPIRED);
    fill(replicas.get(1), n -> EXPIRED);
    fill(replicas.get(2), n -> EXPIRED);
    replicas.subList(0, isLastKeyEverywhere ? 3 : 2).forEach(each -> each.with(KEY, row(50, 0)));

    assertEquals(isLastKeyEverywhere, areSame());
  }

  @Test
  void aLongCheckEndsOnceTheSweepsHaveCaughtUp() throws Exception {
    fill(replicas.get(0), n -> ExpiryMark.of(EXPIRED));
    fill(replicas.get(1), n -> EXPIRED);
    AtomicInteger batches = new AtomicInteger();
    PurgeCheck.Pace sweep =
        bytes -> {
          fill(replicas.get(1), n -> ExpiryMark.of(EXPIRED));
          return batches.incrementAndGet() > 0;
        };

    PurgeCheck check =
        new PurgeCheck(PeerTimeout.of(Duration.ofSeconds(10)), Randoms.seeded(1), sweep);
    assertEquals(true, check.areSame(2, 3, List.copyOf(replicas.subList(0, 2)), 100));
    assertEquals(1, batches.get());
  }

  /** Stores three batches of rows, whose keys precede {@link #KEY}. */
  private static void fill(FakeReplica replica, IntFunction<Row> rows) {
    RowStore.Batch batch = new RowStore.Batch();
    for (int n = 0; n < 21_000; n++) {
      byte[] key = new ReplicaKey(2, 3, ByteString.copyFromUtf8("" + n)).toBytes();
      batch.put(key, RowCodec.encode(key, rows.apply(n)));
    }
    replica.writer().trees().remove(slice -> true, () -> replica.store.write(batch));
  }
}
