package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.membership.ClusterState;
import io.capstan.v1.Get;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.Quorum;
import io.capstan.version.Stamp;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * A put or delete in an EVENTUAL keyspace whose client sent no stamp. The node derives the stamp
 * from the idempotency key (protocols.md Q15) or issues one, so that the write follows whatever its
 * session has seen of the row (Q1) and, in a register, every completed write (Q8).
 *
 * @param executor executes a read, or a write that has a stamp
 */
record UnstampedWrite(
    ClusterState state,
    Keyspace keyspace,
    Request request,
    WriteStamps stamps,
    Function<Request, CompletionStage<Response>> executor) {

  static boolean matches(Request request) {
    return (request.operation().hasPut() || request.operation().hasDelete())
        && request.header().getStamp().isEmpty();
  }

  CompletionStage<Response> execute() {
    Optional<Stamp> seen = state.session(request.header().getSession()).latestStamp();
    if (IdempotencyKeys.isKeyed(request)) {
      return writeKeyed(IdempotencyKeys.stamp(keyspace, request), seen);
    }
    return keyspace.getLinearizableRegister()
        ? readRowStamp().thenCompose(this::writeAfter)
        : writeAfter(seen);
  }

  private CompletionStage<Response> writeAfter(Optional<Stamp> predecessor) {
    return write(predecessor.map(stamps::after).orElseGet(() -> stamps.of(ByteString.EMPTY)));
  }

  /** Writes with a stamp that cannot be raised, because every retry must have the same one. */
  private CompletionStage<Response> writeKeyed(Stamp stamp, Optional<Stamp> seen) {
    checkClock(stamp);
    if (!keyspace.getLinearizableRegister() && !isLater(seen, stamp)) {
      return write(stamp);
    }
    return readRowStamp()
        .thenCompose(
            row -> {
              if (isLater(row, stamp)) {
                throw olderThanRow(stamp, row.orElseThrow());
              }
              return write(stamp);
            });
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
  private CompletionStage<Optional<Stamp>> readRowStamp() {
    boolean register = keyspace.getLinearizableRegister();
    Get.Builder get =
        Get.newBuilder().setKey(EventualWrites.key(request.operation())).setStampOnly(register);
    // The session may have seen the row in a scan, which sets no floor, and on any one replica.
    var header =
        request.header().toBuilder().setLevel(Level.LEVEL_SESSION).setQuorum(Quorum.QUORUM_ALL);
    if (register) {
      header.setLevel(Level.LEVEL_STRONG).clearQuorum();
    }
    return executor
        .apply(request.with(header.build()).with(Operation.newBuilder().setGet(get).build()))
        .thenApply(read -> state.session(read.header().getSession()).latestStamp());
  }

  private CompletionStage<Response> write(Stamp stamp) {
    var header =
        request.header().toBuilder()
            .setStamp(EventualContext.bytes(stamp))
            .setStampIsLater(keyspace.getLinearizableRegister());
    return executor.apply(request.with(header.build()));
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
