package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.counter.CounterRow;
import io.capstan.client.retry.Completion;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.ring.CrdtKey;
import io.capstan.v1.CrdtRead;
import io.capstan.v1.CrdtRemoval;
import io.capstan.v1.CrdtUpdate;
import io.capstan.v1.CrdtValue;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The protocol operations on one CRDT, each of which is a single request (crdts.md Q10).
 * Applications use the types in {@code io.capstan.client.merge}, which are built on these. Stages
 * fail like those of {@link AsyncKeyspace}. Immutable.
 */
public final class CrdtRow {
  private final AsyncKeyspace rows;
  private final CrdtWriter writer;
  private final CrdtKey key;

  CrdtRow(AsyncKeyspace rows, CrdtWriter writer, CrdtKey key) {
    this.rows = rows;
    this.writer = writer;
    this.key = key;
  }

  /**
   * Returns whether the keyspace keeps siblings and its cluster has finished the upgrade from
   * release 2. Otherwise only {@link #count} works, and CRDTs are stored as part rows. Fails with
   * OPERATION_UNSUPPORTED in a STRONG keyspace, from which part rows could never be read.
   */
  public CompletionStage<Boolean> isSupported() {
    return rows.view()
        .thenApply(view -> {
          if (view.keyspace(rows.name())
              .filter(each -> each.getMode() == Mode.MODE_STRONG)
              .isPresent()) {
            throw CapstanException.of(
                Failure.OPERATION_UNSUPPORTED,
                "keyspace '%s' is STRONG, but counters, sets, maps and siblings need an EVENTUAL keyspace with siblings; to count here, use increment"
                    .formatted(rows.name()));
          }
          return isSupported(view, rows.name());
        });
  }

  static boolean isSupported(ClusterView view, String keyspace) {
    return Feature.CRDT_STATES.isIn(view.toProto())
        && view.keyspace(keyspace).filter(io.capstan.v1.Keyspace::getSiblings).isPresent();
  }

  public CompletionStage<Answer<CrdtValue>> read(CrdtRead read) {
    return send(
        Operations::get,
        operation -> operation.getGetBuilder().setCrdt(read),
        outcome -> outcome.getGet().getCrdt());
  }

  /**
   * Atomically adds an entry and removes the entries that it replaces.
   *
   * @param name the element or field, or empty for a sibling
   * @param ttl the time to live, or zero for no expiration
   */
  public CompletionStage<Answer<WriteResult.Put>> add(
      ByteString name, ByteString value, Duration ttl, List<Long> replaces) {
    CrdtUpdate.Add.Builder add = writer.ids().next(rows.name(), key, name).addAllReplaces(replaces);
    return update(CrdtUpdate.newBuilder().setAdd(add), value, ttl);
  }

  /** Atomically removes entries, or subtracts what a read of a counter observed. */
  public CompletionStage<Answer<WriteResult.Delete>> remove(CrdtRemoval removal) {
    return send(
        Operations::delete,
        operation -> operation.getDeleteBuilder().setCrdt(removal),
        outcome -> Results.deleted(outcome.getDelete()));
  }

  /** Deletes a counter by reading it and subtracting what the read observed. */
  public CompletionStage<Answer<WriteResult.Delete>> reset() {
    return read(CrdtRead.newBuilder().setWantContext(true).build())
        .thenCompose(read ->
            read.value().getContext().isEmpty()
                ? CompletableFuture.completedFuture(
                    new Answer<>(
                        new WriteResult.Delete(false, new byte[0], false), read.receipts()))
                : remove(CrdtRemoval.newBuilder().setContext(read.value().getContext()).build()));
  }

  /**
   * Adds to a counter through one of this client's running totals.
   *
   * @param lease how long the total stays in use after this addition
   */
  public CompletionStage<Void> count(long delta, Duration lease) {
    return writer.totals().add(new Counter(rows, key), delta, lease);
  }

  /** Adds to a counter once per request id. */
  public CompletionStage<Void> countOnce(long delta, ByteString requestId) {
    CrdtUpdate.Builder update = CrdtUpdate.newBuilder();
    update.getAddOnceBuilder().setRequestId(requestId).setDelta(delta);
    return update(update, ByteString.EMPTY, Duration.ZERO).thenAccept(done -> {});
  }

  private CompletionStage<Answer<WriteResult.Put>> update(
      CrdtUpdate.Builder update, ByteString value, Duration ttl) {
    return send(
        row -> Operations.put(row, value, ttl),
        operation -> operation.getPutBuilder().setCrdt(update),
        outcome -> Results.put(outcome.getPut()));
  }

  private <T> CompletionStage<Answer<T>> send(
      Function<ByteString, Operation> plain,
      Consumer<Operation.Builder> extension,
      Function<Outcome, T> result) {
    return rows.keyed(
        key.row().toByteArray(),
        row -> {
          Operation.Builder operation = plain.apply(row).toBuilder();
          extension.accept(operation);
          return operation.build();
        },
        result);
  }

  private record Counter(AsyncKeyspace rows, CrdtKey counter) implements CounterRow {
    @Override
    public String keyspace() {
      return rows.name();
    }

    @Override
    public ByteString key() {
      return counter.key();
    }

    @Override
    public Duration deadline() {
      return rows.deadline();
    }

    @Override
    public CompletionStage<ClusterView> view() {
      return rows.view();
    }

    @Override
    public boolean writesLike(CounterRow other) {
      return other instanceof Counter that && rows.writesLike(that.rows);
    }

    @Override
    public boolean hasState(ClusterView view) {
      return isSupported(view, rows.name());
    }

    @Override
    public CounterRow confinedTo(int incarnation, Duration deadline) {
      return new Counter(rows.confinedTo(incarnation, deadline), counter);
    }

    @Override
    public CompletionStage<Boolean> contribute(CrdtUpdate.Contribute total) {
      Operation.Builder put =
          Operations.put(counter.row(), ByteString.EMPTY, Duration.ZERO).toBuilder();
      put.getPutBuilder().getCrdtBuilder().setContribute(total);
      return rows.submitTo(put.getPut().getKey(), put.build()).thenApply(Completion::settled);
    }

    @Override
    public CompletionStage<?> put(byte[] row, byte[] value) {
      return rows.put(row, value);
    }
  }
}
