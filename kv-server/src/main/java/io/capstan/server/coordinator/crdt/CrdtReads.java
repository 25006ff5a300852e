package io.capstan.server.coordinator.crdt;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.coordinator.crdt.CrdtSnapshots.Snapshot;
import io.capstan.server.coordinator.eventual.ClockSkew;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.coordinator.eventual.EventualReads;
import io.capstan.server.coordinator.eventual.RequestQuorum;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.RequestSpans;
import io.capstan.server.core.crdt.Counters;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.session.SessionToken;
import io.capstan.v1.CrdtRead;
import io.capstan.v1.CrdtValue;
import io.capstan.v1.GetResult;
import io.capstan.v1.Level;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.math.BigInteger;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Reads of siblings, sets, maps and counters (crdts.md Q10). Thread-safe.
 *
 * <p>A later update of a CRDT does not imply the earlier ones, so a stamp cannot prove that a
 * replica has what a session has seen. A SESSION read therefore needs a majority, or all replicas
 * if the session has seen an unsettled state.
 */
final class CrdtReads {
  /** The size of entries above which a client must scan them. */
  private static final int VALUE_BYTES_MAX = Limits.ANSWER_BYTES_MAX - Limits.VALUE_BYTES_MAX;

  private static final Comparator<Part> NEWEST_FIRST =
      Comparator.comparing((Part part) -> LastWriteWins.stamp(part.row())).reversed();

  private final CrdtSnapshots snapshots;
  private final ClockSkew skew;

  CrdtReads(CrdtSnapshots snapshots, ClockSkew skew) {
    this.snapshots = snapshots;
    this.skew = skew;
  }

  CompletionStage<OperationResponse> get(EventualContext context, CrdtKey crdt) {
    Level level = EventualReads.level(context);
    ReplicaKey key = context.key(context.request().operation().getGet().getKey());
    SessionToken session = context.session();
    SessionFloor floor = EventualReads.floor(context, level, session, key);
    boolean unsettled = !floor.equals(SessionFloor.NONE);
    RequestQuorum rules = RequestQuorum.ofCrdtRead(context, level, session);
    QuorumRule needed =
        unsettled ? QuorumRule.all(context.replicas(key.slice())) : rules.read(key.slice());
    RequestSpans.noteLevel(context.request().span(), level);
    RequestSpans.noteQuorum(context.request().span(), key.slice(), needed.size());
    CrdtRead read = context.request().operation().getGet().getCrdt();
    long startMillis = read.getWantContext() ? skew.nowMillis() : 0;
    // A read that settles the session's floor must cover every part.
    ByteString prefix =
        read.hasName() && !unsettled
            ? PartKey.prefix(crdt.key(), crdt.kind(), read.getName())
            : crdt.prefix();
    return snapshots
        .read(context, crdt, prefix, needed, rules)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(
                level == Level.LEVEL_SESSION
                    ? withAdvice(context, failure, needed, unsettled)
                    : failure))
        .thenApply(snapshot -> {
          List<Part> parts = live(snapshot, read);
          CrdtValue value =
              crdt.isCounter()
                  ? count(crdt, snapshot, parts, read, startMillis)
                  : entries(snapshot, parts);
          boolean settled = snapshot.settled() && snapshot.isWhole();
          // Only a majority read that failed to write back adds a floor, which costs
          // availability.
          boolean addsFloor = level == Level.LEVEL_SESSION && !snapshot.settled();
          Optional<Stamp> reported =
              addsFloor
                  ? floor(snapshot)
                  : floor.exact().filter(given -> settled && CrdtTokens.canSettle(context));
          // The stamps of a counter's state are not those of writes.
          Optional<Stamp> latest =
              parts.stream()
                  .filter(part -> !crdt.isCounter())
                  .findFirst()
                  .map(part -> LastWriteWins.stamp(part.row()));
          // A floor that is removed stands for an update that the mark must cover from now on.
          Optional<Stamp> updated =
              Stream.concat(floor(snapshot).stream(), reported.stream())
                  .max(Comparator.naturalOrder());
          OutcomeHeader.Builder header =
              CrdtTokens.header(
                  context,
                  key.key(),
                  CrdtTokens.progress(context, rules, latest, updated, settled),
                  reported,
                  !addsFloor);
          if (context.header().getWantReceipt()) {
            header.setReceipt(receipt(context, level, key, snapshot, needed.size()));
          }
          return new OperationResponse(
              header.build(),
              Outcome.newBuilder().setGet(GetResult.newBuilder().setCrdt(value)).build());
        });
  }

  /** Returns a floor that is no older than anything in the snapshot, if that has anything. */
  private static Optional<Stamp> floor(Snapshot snapshot) {
    long millis = snapshot.updatedMillis();
    return millis == 0
        ? Optional.empty()
        : Optional.of(new Stamp(HybridTime.ofMillis(millis), 0, 0, 0));
  }

  private static Throwable withAdvice(
      EventualContext context, Throwable failure, QuorumRule needed, boolean unsettled) {
    CapstanException cause = CapstanException.from(failure);
    if (cause.failure() != Failure.UNAVAILABLE) {
      return failure;
    }
    String unsettledBecause =
        CrdtTokens.canSettle(context)
            ? "the session has seen an update that fewer than a majority had"
            : "the session has seen an update that may be unsynced, because the keyspace has a sync interval";
    String why =
        unsettled
            ? unsettledBecause + ", so the read needs all replicas"
            : "a read of a CRDT at level session needs "
                + (needed.isRegional() ? needed : "a majority of the replicas");
    return CapstanException.of(
        Failure.UNAVAILABLE,
        why + ", and too few responded; read at level eventual to accept an older value");
  }

  private List<Part> live(Snapshot snapshot, CrdtRead read) {
    Predicate<PartKey> wanted = key -> !read.hasName() || key.name().equals(read.getName());
    ClockSkew.Judge expiry = skew.expiryCheck();
    return snapshot.view().parts(snapshot.stored(), wanted).stream()
        .filter(part -> wanted.test(part.key()) && expiry.isLive(part.row()))
        .sorted(NEWEST_FIRST)
        .toList();
  }

  private static CrdtValue entries(Snapshot snapshot, List<Part> parts) {
    CrdtValue.Builder entries = CrdtValue.newBuilder();
    for (Part part : parts) {
      entries
          .addEntriesBuilder()
          .setId(part.key().id())
          .setName(part.key().name())
          .setValue(part.row().payload())
          .setVersion(EventualContext.bytes(LastWriteWins.stamp(part.row())))
          .setExpiresAtMillis(part.row().expiryMillis());
    }
    CrdtValue value = entries.build();
    return snapshot.isWhole() && value.getSerializedSize() <= VALUE_BYTES_MAX
        ? value
        : CrdtValue.newBuilder().setTooLarge(true).build();
  }

  private static CrdtValue count(
      CrdtKey crdt, Snapshot snapshot, List<Part> parts, CrdtRead read, long startMillis) {
    BigInteger sum = parts.stream().map(Part::amount).reduce(BigInteger.ZERO, BigInteger::add);
    if (!read.getWantContext() || (!snapshot.view().state().hasCounter() && parts.isEmpty())) {
      return CrdtValue.newBuilder().setCount(Counters.exact(sum)).build();
    }
    ByteString observed =
        CrdtUpdates.context(crdt, snapshot.view().observed(snapshot.stored(), startMillis));
    if (observed.size() > Limits.CRDT_BYTES_MAX / 2) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "the counter has too many recent writers or request ids to be deleted; try again once they are folded, which needs all replicas");
    }
    // A counter that has overflowed can still be deleted.
    return CrdtValue.newBuilder().setCount(sum.longValue()).setContext(observed).build();
  }

  private static io.capstan.v1.Receipt receipt(
      EventualContext context, Level level, ReplicaKey key, Snapshot snapshot, int needed) {
    var receipt = context.receipt(key.slice(), snapshot.answered(), needed).setLevelGiven(level);
    HybridTime updated = HybridTime.ofMillis(snapshot.view().state().getUpdatedMillis());
    receipt.setVersion(EventualContext.bytes(new Stamp(updated, 0, 0, 0)));
    if (level == Level.LEVEL_BOUNDED) {
      receipt.setStalenessBoundMillis(0);
    }
    return receipt.build();
  }
}
