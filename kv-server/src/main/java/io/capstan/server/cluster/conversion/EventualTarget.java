package io.capstan.server.cluster.conversion;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ConversionRecord;
import io.capstan.peer.v1.EventualStep;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.metadata.ClusterState;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;

/**
 * The target of a conversion to an EVENTUAL keyspace. Every replica stores every row, and syncs it
 * whatever the sync interval, because the keyspace is hidden.
 */
public final class EventualTarget implements ConversionTarget {
  /** Precedes every stamp that a coordinator accepts, and depends on no clock that may be wrong. */
  private static final HybridTime STAMP_TIME = HybridTime.ofMillis(1);

  // A replica has few and small requests at a time, because applications' writes queue behind them.
  private static final int REQUEST_ROWS_MAX = 512;
  private static final int REQUEST_BYTES_MAX = 512 << 10;
  private static final int REQUESTS_MAX = 3;
  private static final int DISTANT_REQUESTS_MAX = 8;

  private final ConversionRecord conversion;
  private final AllReplicas replicas;
  private long passes;

  /** Creates the only writer of a run. */
  public EventualTarget(ConversionRecord conversion, AllReplicas replicas) {
    this.conversion = conversion;
    this.replicas = replicas;
  }

  @Override
  public CompletionStage<?> write(List<CopiedRow> rows) {
    // The sequence is left to the expiry mark, which must precede the next pass.
    Stamp pass = new Stamp(STAMP_TIME, conversion.getRun(), ++passes, 0);
    // A node that has lost copied rows has restarted, and so has ended the previous run.
    CompletionStage<?> checked = passes == 1 ? settle() : CompletableFuture.allOf();
    return checked.thenCompose(complete -> write(rows, pass));
  }

  private CompletionStage<ClusterState> write(List<CopiedRow> rows, Stamp pass) {
    return replicas.start(state -> {
      requireCurrentRun(state);
      return AllReplicas.forEach(
              byNode(rows, pass).entrySet(), each -> store(each.getKey(), each.getValue()))
          // A slice's next replica may have copied it before these rows arrived.
          .thenApply(stored -> replicas.requireStable());
    });
  }

  @Override
  public CompletionStage<?> settle() {
    return replicas.start(
        state -> replicas.step(state, conversion.getTarget(), node -> EventualStep.newBuilder()));
  }

  /** Checks only that the replicas are complete, because the stamps order delayed passes. */
  @Override
  public CompletionStage<?> seal(long versionFloor) {
    return settle();
  }

  /**
   * Stops a deposed driver, which could otherwise add rows to a finished copy. Its node learns of
   * the later run before that run's pause.
   */
  private void requireCurrentRun(ClusterState state) {
    if (state.metadata().getConversionsList().stream()
        .noneMatch(
            each -> each.getId() == conversion.getId() && each.getRun() == conversion.getRun())) {
      throw CapstanException.of(Failure.EPOCH_STALE, "this run of the conversion has ended");
    }
  }

  private Map<String, List<ReplicaWrite>> byNode(List<CopiedRow> rows, Stamp pass) {
    Map<String, List<ReplicaWrite>> byNode = new TreeMap<>();
    for (CopiedRow row : rows) {
      var write =
          new ReplicaWrite(ReplicaKey.of(conversion.getTarget(), row.key()), row(row, pass));
      for (String node : replicas.holders(write.key().slice())) {
        byNode.computeIfAbsent(node, unused -> new ArrayList<>()).add(write);
      }
    }
    return byNode;
  }

  private static Row row(CopiedRow copied, Stamp pass) {
    Row stamped = copied.stamped();
    if (stamped != null) {
      return stamped;
    }
    ByteString value = copied.value();
    return value == null ? Row.tombstone(pass) : new Row(0, copied.expiresAtMillis(), pass, value);
  }

  private CompletionStage<?> store(String node, List<ReplicaWrite> rows) {
    Queue<List<ReplicaWrite>> requests = divide(rows);
    int lanes = replicas.isDistant(node) ? DISTANT_REQUESTS_MAX : REQUESTS_MAX;
    return AllReplicas.forEach(
        IntStream.range(0, lanes).boxed().toList(), lane -> storeNext(node, requests));
  }

  private CompletionStage<Void> storeNext(String node, Queue<List<ReplicaWrite>> requests) {
    List<ReplicaWrite> rows = requests.poll();
    return rows == null
        ? CompletableFuture.completedFuture(null)
        : replicas
            .call(node, replica -> replica.storeAll(rows))
            .thenCompose(stored -> storeNext(node, requests));
  }

  private static Queue<List<ReplicaWrite>> divide(List<ReplicaWrite> rows) {
    Queue<List<ReplicaWrite>> requests = new ConcurrentLinkedQueue<>();
    int from = 0;
    long bytes = 0;
    for (int to = 1; to <= rows.size(); to++) {
      ReplicaWrite last = rows.get(to - 1);
      bytes += last.key().key().size() + last.row().payload().size();
      if (to == rows.size() || to - from == REQUEST_ROWS_MAX || bytes >= REQUEST_BYTES_MAX) {
        requests.add(rows.subList(from, to));
        from = to;
        bytes = 0;
      }
    }
    return requests;
  }
}
