package io.capstan.server.eventual.crdt;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.CounterState;
import io.capstan.log.v1.CrdtState;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.KeySlices;
import io.capstan.runtime.Stamper;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.Counters;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.crdt.Entries;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.crdt.PartView;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.storage.RowKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * The garbage collection of CRDTs, called folding (crdts.md Q10). Once replicas accept no more
 * updates from before the GC horizon, one replica reads a CRDT from all of them, and writes back a
 * state that summarizes those updates. Every step writes to all replicas and can be repeated.
 * Thread-safe; never blocks.
 */
public final class CrdtFolder {
  private static final int WRITES_AT_ONCE = 256;

  private final IntFunction<List<Replica>> replicas;
  private final LongSupplier clock;
  private final long skewMillis;
  private final Stamper stamper;
  private final Executor workers;
  private final AtomicLong failures = new AtomicLong();

  /**
   * Creates a node's folder.
   *
   * @param replicas returns all replicas of a slice, or none if this node should not fold it now
   * @param clock supplies the time in milliseconds, or throws if the clock is skewed
   * @param skew the maximum difference between two clocks that nodes trust
   */
  public CrdtFolder(
      IntFunction<List<Replica>> replicas,
      LongSupplier clock,
      Duration skew,
      Stamper stamper,
      Executor workers) {
    this.replicas = replicas;
    this.clock = clock;
    this.skewMillis = skew.toMillis();
    this.stamper = stamper;
    this.workers = workers;
  }

  /** Returns true if this node is the one that folds a slice's CRDTs. */
  public boolean folds(int slice) {
    return !replicas.apply(slice).isEmpty();
  }

  /** Returns true if the folds of a slice wait for another region. */
  public boolean isDistant(int slice) {
    return replicas.apply(slice).stream().anyMatch(Replica::isDistant);
  }

  /** Folds a CRDT up to its slice's GC horizon. The stage fails if any replica does. */
  public CompletionStage<Void> fold(int incarnation, CrdtKey crdt, long horizonMillis) {
    ReplicaKey key = new ReplicaKey(incarnation, KeySlices.of(incarnation, crdt), crdt.row());
    List<Replica> all = replicas.apply(key.slice());
    return all.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : new Fold(crdt, key, all, horizonMillis)
            .run()
            .whenComplete((done, failure) -> failures.addAndGet(failure == null ? 0 : 1));
  }

  /** Returns the number of folds that have failed since this node started. */
  public long failedFolds() {
    return failures.get();
  }

  /** One fold of one CRDT, whose steps run one at a time. */
  private final class Fold {
    private final CrdtKey crdt;
    private final ReplicaKey key;
    private final List<Replica> all;
    private final long horizonMillis;

    /** Taken before reading, so that replicas reject the result if this node stalls for long. */
    private final long startMillis = clock.getAsLong();

    private final List<Part> parts = new ArrayList<>();

    Fold(CrdtKey crdt, ReplicaKey key, List<Replica> all, long horizonMillis) {
      this.crdt = crdt;
      this.key = key;
      this.all = all;
      this.horizonMillis = horizonMillis;
    }

    CompletionStage<Void> run() {
      // Parts come first, because another fold deletes them only after it has updated the state.
      return readParts(ByteString.copyFrom(RowKey.successor(key.key().toByteArray())))
          .thenCompose(done -> onAll(replica -> replica.read(key)))
          .thenComposeAsync(
              rows -> {
                Row merged =
                    rows.stream()
                        .flatMap(Optional::stream)
                        .reduce((a, b) -> LastWriteWins.merge(a, b).row())
                        .orElse(null);
                PartView view = new PartView(crdt, merged);
                return crdt.isCounter() ? foldCounter(view) : foldEntries(view);
              },
              workers);
    }

    private CompletionStage<Void> readParts(ByteString start) {
      PageRequest request =
          PartPages.request(key.keyspaceIncarnation(), key.slice(), crdt.prefix(), start);
      return onAll(replica -> replica.page(request))
          .thenComposeAsync(
              pages -> {
                RowPage page =
                    RowPage.merge(pages, request.order(), request.rows(), request.bytes());
                for (Part part : PartPages.parts(page)) {
                  // Only a counter needs the payloads, which can be large otherwise.
                  parts.add(
                      crdt.isCounter()
                          ? part
                          : new Part(part.key(), Row.of(part.row().version(), ByteString.EMPTY)));
                }
                ByteString next = page.next();
                return next == null ? CompletableFuture.completedFuture(null) : readParts(next);
              },
              workers);
    }

    /** Deletes the parts that the state hides, and keeps hiding them until a later fold. */
    private CompletionStage<Void> foldEntries(PartView view) {
      List<Part> hidden = select(part -> view.shown(part).isEmpty());
      CrdtState renewed =
          Entries.removal(hidden.stream().map(part -> part.key().id()).toList(), startMillis);
      return store(Entries.folded(CrdtRows.merge(view.state(), renewed), horizonMillis))
          .thenCompose(done -> delete(hidden));
    }

    private CompletionStage<Void> foldCounter(PartView view) {
      CrdtState folded = Counters.folded(view.state(), parts, horizonMillis);
      List<Part> absorbed = select(part -> Counters.isFolded(folded, part));
      // A correction stays, because a repetition of its request id would write it again.
      Predicate<Part> obsolete =
          part -> !part.isRequest() && !Part.isCorrection(part.key()) && view.shown(part).isEmpty();
      List<Part> deleted = select(obsolete.and(part -> part.millis() < horizonMillis));
      // A deletion is remembered while a row that it has observed remains. It needs another fold
      // only if one can remove such a row.
      List<Part> observed = select(view::hasOffset);
      boolean again = observed.stream().anyMatch(part -> part.isRequest() || obsolete.test(part));
      CounterState.Builder renewed =
          CounterState.newBuilder()
              .setDeletedMillis(again ? startMillis : 0)
              .setOffsetsNeededMillis(observed.isEmpty() ? 0 : horizonMillis);
      return store(CrdtRows.merge(folded, Counters.update(renewed, 0)))
          .thenCompose(done -> delete(absorbed))
          .thenCompose(done -> delete(deleted))
          .thenCompose(done -> seal(folded));
    }

    /**
     * Writes the markers for the next fold, unless the previous ones are still waiting for theirs.
     */
    private CompletionStage<Void> seal(CrdtState state) {
      CounterState counter = state.getCounter();
      long foldedMillis = counter.getAdded().getRequestsBeforeMillis();
      List<Part> due =
          counter.getSealedBeforeMillis() > foldedMillis
              ? List.of()
              : select(part ->
                  part.isRequest()
                      && part.millis() >= foldedMillis
                      && part.millis() < horizonMillis);
      if (due.isEmpty() && counter.getCleanedBeforeMillis() >= foldedMillis) {
        return CompletableFuture.completedFuture(null);
      }
      return storeEach(
              due,
              part ->
                  new RowPage.Entry(
                      Part.marker(part.key()).row(),
                      Row.of(stamper.next(startMillis), Part.payload(part.amount()))))
          .thenCompose(done -> {
            CounterState.Builder fields =
                CounterState.newBuilder().setCleanedBeforeMillis(foldedMillis);
            if (!due.isEmpty()) {
              fields
                  .setSealedBeforeMillis(horizonMillis)
                  .setSealedAtMillis(clock.getAsLong() + 2 * skewMillis);
            }
            return store(Counters.update(fields, 0));
          });
    }

    private List<Part> select(Predicate<Part> filter) {
      return parts.stream().filter(filter).toList();
    }

    private CompletionStage<Void> delete(List<Part> doomed) {
      return storeEach(
          doomed,
          part -> new RowPage.Entry(part.key().row(), LastWriteWins.deletionOf(part.row())));
    }

    private CompletionStage<Void> store(CrdtState state) {
      Row row =
          CrdtRows.encode(
              state.toBuilder()
                  .setUpdatedMillis(Math.max(startMillis, state.getUpdatedMillis()))
                  .build());
      return onAll(replica -> replica.store(key, row))
          .thenAccept(results -> {
            if (results.stream().anyMatch(Stored::superseded)) {
              throw CapstanException.of(Failure.STAMP_TOO_OLD, "the fold took too long");
            }
          });
    }

    private CompletionStage<Void> storeEach(
        List<Part> sources, Function<Part, RowPage.Entry> rows) {
      CompletionStage<Void> chain = CompletableFuture.completedFuture(null);
      for (int from = 0; from < sources.size(); from += WRITES_AT_ONCE) {
        List<Part> batch = sources.subList(from, Math.min(sources.size(), from + WRITES_AT_ONCE));
        chain =
            chain.thenComposeAsync(
                before ->
                    allOf(batch.stream().map(rows).map(this::store).toList())
                        .thenAccept(done -> {}),
                workers);
      }
      return chain;
    }

    private CompletionStage<List<Stored>> store(RowPage.Entry entry) {
      ReplicaKey at = new ReplicaKey(key.keyspaceIncarnation(), key.slice(), entry.key());
      return onAll(replica -> replica.store(at, entry.row()));
    }

    private <T> CompletionStage<List<T>> onAll(Function<Replica, CompletionStage<T>> request) {
      return allOf(all.stream().map(request).toList());
    }
  }

  private static <T> CompletionStage<List<T>> allOf(List<CompletionStage<T>> stages) {
    List<CompletableFuture<T>> futures =
        stages.stream().map(CompletionStage::toCompletableFuture).toList();
    return CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new))
        .thenApply(done -> futures.stream().map(CompletableFuture::join).toList());
  }
}
