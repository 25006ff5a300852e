package io.capstan.server.frontend.packs;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Clocks;
import io.capstan.server.frontend.packs.Request.Read;
import io.capstan.server.frontend.packs.Request.Write;
import io.capstan.v1.Mode;
import io.capstan.v1.Put;
import io.capstan.v1.Quorum;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The seeded source of requests. Keys are few, so that packs repeat them. Not thread-safe. */
final class Workload {
  private static final int KEYS = 16;
  private static final int RETRIABLE_MAX = 60;
  private static final int LARGE_VALUE_BYTES = 20_000;

  private final List<Caller> callers = List.of(new Caller(), new Caller(), new Caller());

  private final ModelCluster cluster;
  private final MapModel model;
  private final Random random;
  private long stampMillis;
  private int values;

  Workload(ModelCluster cluster, MapModel model, Random random) {
    this.cluster = cluster;
    this.model = model;
    this.random = random;
  }

  /** Updates the view of the first callers. The others keep sending by the old shards. */
  void learnShards(int count) {
    callers.stream().limit(count).forEach(this::learnShards);
  }

  private void learnShards(Caller caller) {
    caller.learn(cluster.shards(), shard -> cluster.openSession(shard).session());
  }

  List<Write> newPuts() {
    List<Write> puts = new ArrayList<>();
    for (Caller caller : callers) {
      List<Write> earlier = caller.retriable();
      caller.forget(earlier.subList(0, Math.max(0, earlier.size() - RETRIABLE_MAX)));
      for (int i = random.nextInt(1, 30); i > 0; i--) {
        puts.add(newPut(caller, random.nextInt(3) > 0 ? Mode.MODE_STRONG : Mode.MODE_EVENTUAL));
      }
    }
    return puts;
  }

  private Write newPut(Caller caller, Mode mode) {
    long ttl =
        random.nextInt(5) > 0
            ? 0
            : random.nextBoolean() ? MapModel.SHORT_TTL_MILLIS : MapModel.LONG_TTL_MILLIS;
    Put put = put(key(mode, random.nextInt(KEYS)), ttl);
    if (mode == Mode.MODE_STRONG) {
      return caller.strongPut(cluster.keyspace(mode), put);
    }
    return eventualPut(
        caller, put, random.nextBoolean() ? Quorum.QUORUM_ONE : Quorum.QUORUM_MAJORITY);
  }

  private Write eventualPut(Caller caller, Put put, Quorum quorum) {
    stampMillis = Math.max(stampMillis, Clocks.system().millis());
    Stamp stamp = new Stamp(HybridTime.ofMillis(stampMillis), 1, 1, values);
    return caller.eventualPut(cluster.keyspace(Mode.MODE_EVENTUAL), put, stamp, quorum);
  }

  /**
   * Returns a new caller with consecutive puts of all STRONG keys, which it never declares
   * complete.
   */
  Caller newBulkWriter() {
    Caller caller = new Caller();
    learnShards(caller);
    keys(Mode.MODE_STRONG)
        .forEach(key -> caller.strongPut(cluster.keyspace(Mode.MODE_STRONG), put(key, 0)));
    return caller;
  }

  /** Returns a put at ONE of each EVENTUAL key, each by a caller that has no other floor. */
  List<Write> putsOfNewCallers() {
    return keys(Mode.MODE_EVENTUAL)
        .map(key -> eventualPut(new Caller(), put(key, 0), Quorum.QUORUM_ONE))
        .toList();
  }

  /** Returns puts of half of the STRONG keys, for one transaction under the id of the first. */
  List<Write> newBatch() {
    return IntStream.range(0, KEYS / 2)
        .mapToObj(i ->
            callers
                .get(0)
                .strongPut(cluster.keyspace(Mode.MODE_STRONG), put(key(Mode.MODE_STRONG, i), 0)))
        .toList();
  }

  /** Returns the given puts, preceded by about half of the others that may still be retried. */
  List<Write> withRetries(List<Write> puts) {
    return callers.stream()
        .flatMap(caller -> caller.retriable().stream())
        .filter(put -> puts.contains(put) || random.nextBoolean())
        .toList();
  }

  List<Read> sessionGets(Mode mode) {
    return keys(mode)
        .flatMap(
            key -> callers.stream().map(caller -> caller.sessionGet(cluster.keyspace(mode), key)))
        .filter(get -> random.nextBoolean())
        .toList();
  }

  List<Read> latestGets(Mode mode) {
    Caller caller = callers.get(random.nextInt(1, callers.size()));
    boolean atFollowers = random.nextBoolean();
    return keys(mode)
        .map(key ->
            caller.latestGet(cluster.keyspace(mode), key, model.latestVersion(key), atFollowers))
        .toList();
  }

  private Put put(ByteString key, long ttlMillis) {
    String padding = " ".repeat(random.nextInt(50) == 0 ? LARGE_VALUE_BYTES : 0);
    return Put.newBuilder()
        .setKey(key)
        .setValue(ByteString.copyFromUtf8(++values + padding))
        .setTtlMillis(ttlMillis)
        .build();
  }

  private static Stream<ByteString> keys(Mode mode) {
    return IntStream.range(0, KEYS).mapToObj(number -> key(mode, number));
  }

  private static ByteString key(Mode mode, int number) {
    return ByteString.copyFromUtf8(mode + "-" + number);
  }
}
