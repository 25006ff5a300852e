package io.capstan.server.coordinator.eventual;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.RequestSpans;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.eventual.quorum.WriteResult;
import io.capstan.session.SessionToken;
import io.capstan.v1.DeleteResult;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PutResult;
import io.capstan.v1.Receipt;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Puts and deletes in EVENTUAL keyspaces, sent to all replicas as stamped rows. Thread-safe. */
public final class EventualWrites {
  private final SliceQuorums quorum;
  private final WriteStamps stamps;

  /** A completed quorum write, which is settled if a majority of the replicas has stored it. */
  public record CompletedWrite(int slice, int needed, WriteResult done, boolean settled) {}

  public EventualWrites(SliceQuorums quorum, WriteStamps stamps) {
    this.quorum = quorum;
    this.stamps = stamps;
  }

  public CompletionStage<OperationResponse> write(EventualContext context) {
    if (context.keyspace().getLinearizableRegister()) {
      Registers.checkWrite(context);
    }
    Operation operation = context.request().operation();
    ReplicaKey key = context.key(key(operation));
    Stamp stamp = stamp(context, key);
    return write(context, key, row(operation, stamp).withSeen(seen(context, stamp)));
  }

  /** Stores a row, and returns the response to the request's put or delete. */
  public CompletionStage<OperationResponse> write(
      EventualContext context, ReplicaKey key, Row row) {
    Stamp stamp = LastWriteWins.stamp(row);
    return store(context, key, row)
        .thenApply(written -> {
          var header = OutcomeHeader.newBuilder();
          SessionToken seen = context.seen(key.key(), stamp);
          context.setSessionTokens(
              header,
              RequestQuorum.ofWrite(context).scope(),
              seen,
              written.settled() ? context.state().newSession() : seen);
          return response(context, header, stamp, written);
        });
  }

  /** Returns the stamp of the request's write, or throws if the write must be rejected. */
  public Stamp stamp(EventualContext context, ReplicaKey key) {
    var unused = needed(context, key.slice());
    Stamp stamp = stamps.of(context.header().getStamp());
    requireLaterThanPurge(context, key.slice(), stamp);
    return stamp;
  }

  /** Stores a row with the request's write quorum, in both replica sets if its slice is moving. */
  public CompletionStage<CompletedWrite> store(EventualContext context, ReplicaKey key, Row row) {
    List<List<String>> sets = context.replicaSets(key.slice());
    RequestQuorum rules = RequestQuorum.ofWrite(context);
    // Both rules come first, because nothing may be sent if either is refused.
    List<QuorumRule> quorums = sets.stream().map(rules::write).toList();
    int needed = quorums.get(0).size();
    RequestSpans.noteQuorum(context.request().span(), key.slice(), needed);
    SliceQuorums traced = context.observed(quorum);
    SliceQuorums replicas = sets.size() == 1 ? traced : traced.storingOnce();
    long deadlineNanos = context.request().deadlineNanos();
    CompletionStage<WriteResult> first = replicas.write(key, row, quorums.get(0), deadlineNanos);
    return (sets.size() == 1
            ? first
            : both(first, replicas.write(key, row, quorums.get(1), deadlineNanos)))
        .thenApply(done -> {
          boolean settled =
              sets.stream()
                  .allMatch(nodes -> rules.settled(nodes).isMetBy(done.stored()::contains));
          return new CompletedWrite(key.slice(), needed, done, settled);
        });
  }

  /**
   * Rejects a write stamped before the tombstone GC horizon, which replicas would not accept. The
   * horizon trails all in-flight writes unless clocks were wrong.
   */
  static void requireLaterThanPurge(EventualContext context, int slice, Stamp stamp) {
    long purgedMillis = context.state().purgedMillis(context.incarnation(), slice);
    if (stamp.time().millis() < purgedMillis) {
      throw CapstanException.of(
          Failure.CLOCK_SKEW,
          "the write's time is %s, but tombstones of keyspace '%s' were purged up to %s because clocks were ahead. The keyspace accepts writes again after that time; until then, use another keyspace"
              .formatted(
                  Instant.ofEpochMilli(stamp.time().millis()),
                  context.keyspace().getName(),
                  Instant.ofEpochMilli(purgedMillis)));
    }
  }

  /** Combines the writes to both replica sets of a moving slice. Both must succeed. */
  private static CompletionStage<WriteResult> both(
      CompletionStage<WriteResult> one, CompletionStage<WriteResult> other) {
    CompletionStage<Optional<WriteResult>> stored =
        other.handle((done, failure) -> Optional.ofNullable(done));
    return one.handle((done, failure) ->
            stored.thenCompose(also -> {
              if (failure == null && also.isPresent()) {
                return CompletableFuture.completedFuture(done.plus(also.get()));
              }
              return failure == null || also.isPresent() || !isDefinite(failure)
                  ? CompletableFuture.<WriteResult>failedFuture(partiallyAcknowledged())
                  : other.thenCombine(one, WriteResult::plus); // both failed
            }))
        .thenCompose(Function.identity());
  }

  private static boolean isDefinite(Throwable failure) {
    return CapstanException.from(failure).failure().definite();
  }

  private static CapstanException partiallyAcknowledged() {
    return CapstanException.of(
        Failure.OUTCOME_UNKNOWN,
        "the slice is moving, and its current and next replicas did not both acknowledge the write"
            + " in time");
  }

  public static ByteString key(Operation operation) {
    return operation.hasPut() ? operation.getPut().getKey() : operation.getDelete().getKey();
  }

  public static QuorumRule needed(EventualContext context, int slice) {
    return RequestQuorum.ofWrite(context).write(context.replicas(slice));
  }

  /** Builds the row. The TTL counts from the stamp, so that a retry produces an identical row. */
  static Row row(Operation operation, Stamp stamp) {
    if (operation.hasDelete()) {
      return Row.tombstone(stamp);
    }
    return row(operation.getPut().getValue(), operation.getPut().getTtlMillis(), stamp);
  }

  static Row row(ByteString value, long ttlMillis, Stamp stamp) {
    long expiry = ttlMillis == 0 ? 0 : Math.addExact(stamp.time().millis(), ttlMillis);
    return new Row(0, expiry, stamp, value);
  }

  /**
   * Returns the version that the writer last saw, for the conflict journal, or null if there is no
   * earlier version or no journal.
   */
  private static @Nullable Stamp seen(EventualContext context, Stamp stamp) {
    ByteString version = context.header().getSeenVersion();
    if (version.isEmpty() || context.keyspace().getOptions().getConflictJournal() == 0) {
      return null;
    }
    try {
      return Version.parse(version.toByteArray()) instanceof Stamp seen && seen.compareTo(stamp) < 0
          ? seen
          : null;
    } catch (IllegalArgumentException e) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, "the seen version is " + e.getMessage());
    }
  }

  /** Returns the response to the request's put or delete, given a header with its tokens. */
  public static OperationResponse response(
      EventualContext context, OutcomeHeader.Builder header, Stamp stamp, CompletedWrite written) {
    if (context.header().getWantReceipt()) {
      header.setReceipt(receipt(context, written).setVersion(EventualContext.bytes(stamp)));
    }
    return new OperationResponse(
        header.build(), outcome(context.request().operation(), stamp, written.done()));
  }

  /** Returns the receipt of a write, without its version. */
  static Receipt.Builder receipt(EventualContext context, CompletedWrite written) {
    return context
        .receipt(written.slice(), written.done().stored(), written.needed())
        .setLevelAsked(Level.LEVEL_UNSPECIFIED)
        .setLevelGiven(
            context.keyspace().getLinearizableRegister()
                ? Level.LEVEL_STRONG
                : Level.LEVEL_EVENTUAL)
        .addAllHinted(new TreeSet<>(written.done().hinted()));
  }

  private static Outcome outcome(Operation operation, Stamp stamp, WriteResult done) {
    ByteString version = EventualContext.bytes(stamp);
    if (operation.hasPut()) {
      var result = PutResult.newBuilder().setVersion(version).setSuperseded(done.superseded());
      return Outcome.newBuilder().setPut(result).build();
    }
    var result =
        DeleteResult.newBuilder()
            .setExisted(done.existed())
            .setVersion(version)
            .setSuperseded(done.superseded());
    return Outcome.newBuilder().setDelete(result).build();
  }
}
