package io.capstan.server.coordinator.crdt;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.CrdtState;
import io.capstan.protocol.Feature;
import io.capstan.protocol.SizeLimits;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.coordinator.eventual.EventualWrites;
import io.capstan.server.coordinator.eventual.EventualWrites.CompletedWrite;
import io.capstan.server.coordinator.eventual.RequestQuorum;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.WriteResult;
import io.capstan.v1.CrdtUpdate;
import io.capstan.v1.Operation;
import io.capstan.version.Stamp;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Updates of siblings, sets, maps and counters (crdts.md Q10). An update is one small state row
 * that each replica merges into its own. Thread-safe.
 */
final class CrdtWrites {
  private final EventualWrites writes;
  private final CrdtSnapshots states;
  private final RequestAdditions requests;
  private final CrdtLimits limits = new CrdtLimits();

  /** Whether this node missed the last update, as on a full disk, and so cannot judge limits. */
  private volatile boolean isOwnStateStale;

  CrdtWrites(EventualWrites writes, CrdtSnapshots states, RequestAdditions requests) {
    this.writes = writes;
    this.states = states;
    this.requests = requests;
  }

  CompletionStage<OperationResponse> write(EventualContext context, CrdtKey crdt) {
    context.state().require(Feature.CRDT_STATES);
    Operation operation = context.request().operation();
    ReplicaKey key = context.key(EventualWrites.key(operation));
    Stamp stamp = writes.stamp(context, key);
    CompletionStage<CompletedWrite> written;
    if (crdt.isCounter() && operation.getPut().getCrdt().hasAddOnce()) {
      written = addOnce(context, crdt, operation.getPut().getCrdt().getAddOnce(), stamp);
    } else {
      CrdtState update =
          operation.hasPut()
              ? CrdtUpdates.of(crdt, operation.getPut(), stamp)
              : CrdtUpdates.of(crdt, operation.getDelete().getCrdt(), stamp);
      written = writeWithinLimits(context, crdt, key, update);
    }
    // A removal names what its sender has just read.
    return written.thenApply(done -> response(context, key, stamp, done, true));
  }

  private CompletionStage<CompletedWrite> addOnce(
      EventualContext context, CrdtKey crdt, CrdtUpdate.AddOnce addition, Stamp stamp) {
    if (addition.getRequestId().isEmpty()) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, "the request id is empty");
    }
    Limits.checkKey(addition.getRequestId().size());
    PartKey request = Part.request(crdt.key(), addition.getRequestId());
    Limits.checkKey(request.row().size());
    return requests.add(context, request, BigInteger.valueOf(addition.getDelta()), stamp);
  }

  private CompletionStage<CompletedWrite> writeWithinLimits(
      EventualContext context, CrdtKey crdt, ReplicaKey key, CrdtState update) {
    List<String> nodes = new ArrayList<>(context.replicas(key.slice()));
    if (isOwnStateStale && nodes.remove(context.self())) {
      nodes.add(context.self());
    }
    return states
        .peek(context, crdt, nodes)
        .thenCompose(baseline -> {
          if (context.keyspace().getOverLimit()
              && context.request().operation().hasPut()
              && CrdtLimits.addsData(baseline.state(), update)) {
            throw SizeLimits.refusal(context.keyspace());
          }
          return limits.admit(
              key, crdt.kind(), baseline, update, () -> merge(context, key, update));
        });
  }

  /** Sends an update to the replicas, regardless of limits. */
  CompletionStage<CompletedWrite> merge(EventualContext context, ReplicaKey key, CrdtState update) {
    return writes
        .store(context, key, CrdtRows.encode(update))
        .thenApply(written -> {
          isOwnStateStale = written.done().hinted().contains(context.self());
          if (written.done().superseded()) {
            throw CapstanException.of(
                Failure.OUTCOME_UNKNOWN,
                "a replica rejected the update as older than its GC horizon");
          }
          return written;
        });
  }

  /** Returns the response to an update, given the key of the CRDT's state row. */
  static OperationResponse response(
      EventualContext context,
      ReplicaKey key,
      Stamp stamp,
      CompletedWrite written,
      boolean existed) {
    WriteResult done = written.done();
    WriteResult result = new WriteResult(done.stored(), done.hinted(), done.superseded(), existed);
    boolean settled = written.settled() && CrdtTokens.canSettle(context);
    Optional<Stamp> floor = settled ? Optional.empty() : Optional.of(stamp);
    return EventualWrites.response(
        context,
        CrdtTokens.header(
            context,
            key.key(),
            CrdtTokens.progress(
                context,
                RequestQuorum.ofWrite(context),
                Optional.of(stamp),
                Optional.of(stamp),
                settled),
            floor,
            settled),
        stamp,
        new CompletedWrite(written.slice(), written.needed(), result, written.settled()));
  }
}
