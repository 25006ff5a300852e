package io.capstan.server.coordinator.eventual;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.ring.KeySlices;
import io.capstan.server.coordinator.request.IdempotencyKeys;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.SessionToken;
import io.capstan.v1.Get;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.Quorum;
import io.capstan.version.Stamp;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * A put or delete in an EVENTUAL keyspace whose client sent no stamp. The node derives the stamp
 * from the idempotency key (idempotency.md Q15) or issues one, so that the write follows whatever
 * its session has seen of the row (Q1) and, in a register, every completed write (Q8).
 *
 * @param executor executes a read, or a write that has a stamp
 */
public record UnstampedWrite(
    ClusterState state,
    Keyspace keyspace,
    OperationRequest request,
    WriteStamps stamps,
    Function<OperationRequest, CompletionStage<OperationResponse>> executor) {

  public static boolean matches(OperationRequest request) {
    return (request.operation().hasPut() || request.operation().hasDelete())
        && request.header().getStamp().isEmpty();
  }

  public CompletionStage<OperationResponse> execute() {
    SessionToken session = state.session(request.header().getSession());
    if (IdempotencyKeys.isKeyed(request)) {
      return writeKeyed(IdempotencyKeys.stamp(keyspace, request), session);
    }
    return keyspace.getLinearizableRegister()
        ? readRowStamp(Quorum.QUORUM_MAJORITY).thenCompose(this::writeAfter)
        : writeAfter(session.latestStamp());
  }

  /**
   * Fails with a refusal, unless the write has a key and the row has that key's stamp or a later
   * one. The write then adds no data, and may be the retry of one that was applied.
   */
  public CompletionStage<OperationResponse> repeatOrRefuse(CapstanException refusal) {
    if (!matches(request) || !IdempotencyKeys.isKeyed(request)) {
      throw refusal;
    }
    Stamp stamp = IdempotencyKeys.stamp(keyspace, request);
    // The session is left out, because its token can have later stamps of other rows.
    OperationRequest lookup = request.with(request.header().toBuilder().clearSession().build());
    return new UnstampedWrite(state, keyspace, lookup, stamps, executor)
        .readRowStamp(Quorum.QUORUM_MAJORITY)
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(withLookupAdvice(failure)))
        .thenCompose(row -> {
          // The write may be new, and a fence must neither acknowledge nor store that.
          if (keyspace.getOptions().getReadOnly() && isLater(row, stamp)) {
            throw olderThanRow(stamp, row.orElseThrow());
          }
          return row.filter(at -> at.compareTo(stamp) >= 0).isPresent()
              ? execute()
              : CompletableFuture.failedFuture(refusal);
        });
  }

  private Throwable withLookupAdvice(Throwable failure) {
    return CapstanException.from(failure).failure() != Failure.UNAVAILABLE
        ? failure
        : CapstanException.of(
            Failure.UNAVAILABLE,
            "keyspace '%s' is %s, and too few replicas responded to tell whether this write repeats an applied one; retry when a majority is back"
                .formatted(
                    keyspace.getName(),
                    keyspace.getOptions().getReadOnly() ? "read-only" : "full"));
  }

  private CompletionStage<OperationResponse> writeAfter(Optional<Stamp> predecessor) {
    return write(predecessor.map(stamps::after).orElseGet(() -> stamps.of(ByteString.EMPTY)));
  }

  /** Writes with a stamp that cannot be raised, because every retry must have the same one. */
  private CompletionStage<OperationResponse> writeKeyed(Stamp stamp, SessionToken session) {
    checkClock(stamp);
    Optional<Stamp> seen =
        session.exact(
            keyspace.getIncarnation(),
            KeySlices.sessionHash(
                keyspace.getIncarnation(), EventualWrites.key(request.operation())));
    if (isLater(seen, stamp)) {
      throw olderThanRow(stamp, seen.orElseThrow());
    }
    Optional<Quorum> quorum = quorumForLaterRow(stamp, session);
    if (quorum.isEmpty()) {
      return write(stamp);
    }
    return readRowStamp(quorum.get())
        .thenCompose(row -> {
          if (isLater(row, stamp)) {
            throw olderThanRow(stamp, row.orElseThrow());
          }
          return write(stamp);
        });
  }

  /**
   * Returns the quorum that finds any later version that the write must follow, if one can exist.
   */
  private Optional<Quorum> quorumForLaterRow(Stamp stamp, SessionToken session) {
    if (keyspace.getLinearizableRegister()) {
      return Optional.of(Quorum.QUORUM_MAJORITY);
    }
    // Scans and evicted floors name no keys, and their rows may be on any one replica.
    boolean anywhere =
        state.supports(Feature.UNSETTLED_SCAN_TIMES)
            ? isLater(session.time(), stamp) || isLater(session.evicted(), stamp)
            : isLater(session.latestStamp(), stamp);
    if (anywhere) {
      return Optional.of(Quorum.QUORUM_ALL);
    }
    if (isLater(session.latestMark(keyspace.getIncarnation()), stamp)) {
      return Optional.of(Quorum.QUORUM_ONE);
    }
    // After a conversion, the session knows the rows under an earlier incarnation.
    return isLater(
            keyspace.getOrigin().getReplacedCount() > 0
                ? session.latestStamp()
                : session.latestSettled(keyspace.getIncarnation()),
            stamp)
        ? Optional.of(Quorum.QUORUM_MAJORITY)
        : Optional.empty();
  }

  /** Rejects a key whose time is out of range, with advice that is safe for a retry. */
  private void checkClock(Stamp stamp) {
    try {
      var unused = stamps.of(EventualContext.bytes(stamp));
    } catch (CapstanException refusal) {
      throw refusal.failure() == Failure.STAMP_TOO_OLD ? expired(stamp) : refusal;
    }
  }

  /** Reads the stamp of the row or its tombstone, which a get returns in its session token. */
  private CompletionStage<Optional<Stamp>> readRowStamp(Quorum quorum) {
    boolean register = keyspace.getLinearizableRegister();
    Get.Builder get =
        Get.newBuilder().setKey(EventualWrites.key(request.operation())).setStampOnly(register);
    var header = request.header().toBuilder().setLevel(Level.LEVEL_EVENTUAL).setQuorum(quorum);
    if (register) {
      header.setLevel(Level.LEVEL_STRONG).clearQuorum();
    } else if (quorum == Quorum.QUORUM_ONE) {
      header.setLevel(Level.LEVEL_SESSION); // adds a majority of each of the session's regions
    }
    return executor
        .apply(request.with(header.build()).with(Operation.newBuilder().setGet(get).build()))
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(register ? failure : withWriteAdvice(failure, quorum)))
        .thenApply(read -> state.session(read.header().getSession()).latestStamp());
  }

  private CompletionStage<OperationResponse> write(Stamp stamp) {
    var header =
        request.header().toBuilder()
            .setStamp(EventualContext.bytes(stamp))
            .setStampIsLater(keyspace.getLinearizableRegister());
    return executor.apply(request.with(header.build()));
  }

  /** Replaces the advice of a failed read, which does not apply to a write. */
  private static Throwable withWriteAdvice(Throwable failure, Quorum quorum) {
    return CapstanException.from(failure).failure() != Failure.UNAVAILABLE
        ? failure
        : CapstanException.of(
            Failure.UNAVAILABLE,
            "the idempotency key is older than a row that the session has seen, so the write must first read %s replicas, and too few responded; retry when they are back, or check the client's clock"
                .formatted(quorum == Quorum.QUORUM_ALL ? "all" : "a majority of the"));
  }

  private static boolean isLater(Optional<Stamp> other, Stamp stamp) {
    return other.isPresent() && other.get().compareTo(stamp) > 0;
  }

  private static CapstanException olderThanRow(Stamp key, Stamp row) {
    return CapstanException.of(
        Failure.STAMP_TOO_OLD,
        "the row's version (%s) is later than the idempotency key (%s), so this attempt wrote nothing and any earlier attempt is superseded; to overwrite the row, use a new key"
            .formatted(time(row), time(key)));
  }

  private static CapstanException expired(Stamp key) {
    return CapstanException.of(
        Failure.STAMP_TOO_OLD,
        "the idempotency key's time (%s) is older than timeout-request-max plus eventual-clock-skew-max, so this attempt wrote nothing. If this is a retry, read the row to see what it holds; otherwise check the client's clock and use a new key"
            .formatted(time(key)));
  }

  private static Instant time(Stamp stamp) {
    return Instant.ofEpochMilli(stamp.time().millis());
  }
}
