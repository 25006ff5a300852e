package io.capstan.server.coordinator.crdt;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.ring.CrdtKey;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.coordinator.eventual.RequestQuorum;
import io.capstan.server.coordinator.eventual.WriteBack;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.crdt.PartView;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.crdt.PartPages;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.ReadResult;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.scheduling.KeyspaceScheduler;
import io.capstan.server.storage.RowKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Quorum reads of a CRDT's state row and part rows. A read from a majority writes back what fewer
 * than a majority had, so that later majority reads include it (quorums.md Q7, crdts.md Q10).
 * Requests for one CRDT share the reads of its state, which can be large. Thread-safe.
 */
final class CrdtSnapshots {
  private static final CompletionStage<Boolean> NOW = CompletableFuture.completedFuture(true);

  private final SliceQuorums quorum;
  private final KeyspaceScheduler workers;
  private final SharedReads<StateRead, State> states;

  private enum Guarantee {
    /** The state may not be durable yet. */
    NONE,
    /** The replicas that returned the state have synced it. */
    DURABLE,
    /** A majority read also writes the state back. */
    SETTLED
  }

  /** Everything that determines a read of a state row. Equal reads are shared. */
  private record StateRead(
      int keyspace, CrdtKey crdt, long epoch, Rules rules, Guarantee guarantee) {}

  /**
   * The quorum of a read, and the one that settles a row in each replica set, the read set first.
   */
  private record Rules(QuorumRule needed, List<QuorumRule> settled) {
    /** Returns the rules of a read that only prepares a write, or completes a page. */
    static Rules internal(QuorumRule needed) {
      return new Rules(
          needed, List.of(needed.isRegional() ? needed : QuorumRule.majority(needed.replicas())));
    }
  }

  private record State(
      PartView view, Set<String> answered, boolean settled, AtomicLong admittedBytes) {}

  /**
   * The result of a read.
   *
   * @param stored the stored parts that are not tombstones
   * @param isWhole false if there are more parts than one response can hold
   * @param settled whether a majority of the replicas has everything that the read found
   * @param updatedMillis the time of the latest update, including deletions of parts, or 0
   */
  record Snapshot(
      PartView view,
      List<Part> stored,
      boolean isWhole,
      Set<String> answered,
      boolean settled,
      long updatedMillis) {}

  /** The part rows read so far. Used by one thread at a time. */
  private static final class Found {
    final List<Part> parts = new ArrayList<>();
    long bytes;
    long updatedMillis;
    boolean isEmpty = true;
    boolean isWhole = true;
    boolean settled = true;
  }

  CrdtSnapshots(SliceQuorums quorum, ReadResources resources) {
    this.quorum = quorum;
    this.workers = resources.workers();
    this.states = new SharedReads<>(this::state, resources);
  }

  /** Reads the state and the parts with a prefix, from {@code needed} replicas. */
  CompletionStage<Snapshot> read(
      EventualContext context,
      CrdtKey crdt,
      ByteString prefix,
      QuorumRule needed,
      RequestQuorum request) {
    ReplicaKey key = context.key(crdt.row());
    Rules rules =
        new Rules(needed, context.replicaSets(key.slice()).stream().map(request::settled).toList());
    StateRead read = stateRead(context, crdt, rules, Guarantee.SETTLED);
    Found found = new Found();
    ByteString afterState = ByteString.copyFrom(RowKey.successor(key.key().toByteArray()));
    PageRequest first =
        PartPages.request(key.keyspaceIncarnation(), key.slice(), prefix, afterState);
    CompletionStage<Void> parts = parts(context, crdt, first, rules, found);
    CompletionStage<State> early = states.read(read, context, parts);
    return parts
        // A fold updates the state before it deletes parts, so the state must be read after them.
        .thenCompose(done -> found.isEmpty ? early : states.read(read, context, NOW))
        .thenApply(state ->
            new Snapshot(
                state.view(),
                found.parts,
                found.isWhole,
                state.answered(),
                state.settled() && found.settled,
                Math.max(found.updatedMillis, state.view().state().getUpdatedMillis())));
  }

  /** Reads the state from {@code needed} replicas, with read repair but without waiting for it. */
  CompletionStage<PartView> view(EventualContext context, CrdtKey crdt, QuorumRule needed) {
    return states
        .read(stateRead(context, crdt, Rules.internal(needed), Guarantee.DURABLE), context, NOW)
        .thenApply(State::view);
  }

  /** Reads the state from the first node that responds. Clients must not see the result. */
  CompletionStage<CrdtLimits.Baseline> peek(
      EventualContext context, CrdtKey crdt, List<String> nodes) {
    return states
        .read(
            stateRead(context, crdt, Rules.internal(QuorumRule.of(nodes, 1)), Guarantee.NONE),
            context,
            NOW)
        .thenApply(read -> new CrdtLimits.Baseline(read.view().state(), read.admittedBytes()));
  }

  /** Reads one row from {@code needed} replicas, with read repair but without waiting for it. */
  CompletionStage<Optional<Row>> row(
      EventualContext context, ByteString userKey, QuorumRule needed) {
    ReplicaKey key = context.key(userKey);
    return context
        .reading(quorum)
        .read(
            key,
            needed,
            Rules.internal(needed).settled().get(0),
            SessionFloor.NONE,
            context.request().deadlineNanos())
        .thenApply(ReadResult::row);
  }

  private static StateRead stateRead(
      EventualContext context, CrdtKey crdt, Rules rules, Guarantee guarantee) {
    return new StateRead(context.incarnation(), crdt, context.state().epoch(), rules, guarantee);
  }

  private CompletionStage<State> state(StateRead read, EventualContext context) {
    ReplicaKey key = context.key(read.crdt().row());
    return context
        .reading(read.guarantee() == Guarantee.NONE ? quorum.unsynced() : quorum)
        .read(
            key,
            read.rules().needed(),
            read.rules().settled().get(0),
            SessionFloor.NONE,
            context.request().deadlineNanos())
        .thenCompose(result ->
            read.guarantee() == Guarantee.SETTLED
                ? settleIfNeeded(context, key, result, read.rules())
                : CompletableFuture.completedFuture(result))
        .thenApplyAsync(
            result ->
                new State(
                    new PartView(read.crdt(), result.row().orElse(null)),
                    result.answered(),
                    result.settled(),
                    new AtomicLong()),
            workers.of(read.keyspace()));
  }

  private CompletionStage<ReadResult> settleIfNeeded(
      EventualContext context, ReplicaKey key, ReadResult read, Rules rules) {
    return read.row().isEmpty() || (read.settled() && context.replicaSets(key.slice()).size() == 1)
        ? CompletableFuture.completedFuture(read)
        : settle(context, key, read.row().get(), rules, read.holders())
            .thenApply(read::withSettled);
  }

  private CompletionStage<Void> parts(
      EventualContext context, CrdtKey crdt, PageRequest request, Rules rules, Found found) {
    int slice = request.slices().get(0);

    return context
        .reading(quorum)
        .pages(request, List.of(rules.needed()), context.request().deadlineNanos())
        .thenComposeAsync(
            pages -> {
              RowPage page =
                  RowPage.merge(pages.values(), request.order(), request.rows(), request.bytes());
              found.isEmpty &= page.rows().isEmpty();
              for (RowPage.Entry entry : page.rows()) {
                found.updatedMillis =
                    Math.max(found.updatedMillis, LastWriteWins.stamp(entry.row()).time().millis());
              }
              for (Part part : PartPages.parts(page)) {
                found.parts.add(part);
                found.bytes += part.key().name().size() + part.row().payload().size();
              }
              found.isWhole =
                  page.next() == null || crdt.isCounter() || found.bytes < Limits.ANSWER_BYTES_MAX;
              ByteString next = found.isWhole ? page.next() : null;
              return settle(context, page, pages, rules)
                  .thenCompose(settled -> {
                    found.settled &= settled;
                    return next == null
                        ? CompletableFuture.completedFuture(null)
                        : parts(
                            context,
                            crdt,
                            PartPages.request(
                                request.keyspaceIncarnation(), slice, request.prefix(), next),
                            rules,
                            found);
                  });
            },
            workers.of(context.incarnation()));
  }

  /** Settles the rows of a page that fewer than a majority of each replica set returned. */
  private CompletionStage<Boolean> settle(
      EventualContext context, RowPage page, Map<String, RowPage> responses, Rules rules) {
    Map<RowPage.Entry, Set<String>> holders = new HashMap<>();
    responses.forEach((node, each) ->
        each.rows()
            .forEach(entry -> holders.computeIfAbsent(entry, unused -> new HashSet<>()).add(node)));
    CompletionStage<Boolean> all = CompletableFuture.completedFuture(true);
    for (RowPage.Entry entry : page.rows()) {
      Set<String> nodes = holders.getOrDefault(entry, Set.of());
      all =
          all.thenCombine(
              settle(context, context.key(entry.key()), entry.row(), rules, nodes),
              Boolean::logicalAnd);
    }
    return all;
  }

  /**
   * Returns whether a row is settled, after storing it if necessary and the read was a majority's.
   */
  private CompletionStage<Boolean> settle(
      EventualContext context, ReplicaKey key, Row row, Rules rules, Set<String> holders) {
    WriteBack writes = WriteBack.of(context, key, row, rules.settled(), holders);
    return writes.unmet().isEmpty() || rules.needed().implies(rules.settled().get(0))
        ? writes.run(quorum)
        : CompletableFuture.completedFuture(false);
  }
}
