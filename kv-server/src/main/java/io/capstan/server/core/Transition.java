package io.capstan.server.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.Batch;
import io.capstan.log.v1.CompareAndSet;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.protocol.DecimalNumber;
import io.capstan.version.LogVersion;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The transition function of a STRONG shard, from (write, row) to (outcome, effect). See Schneider,
 * "Implementing fault-tolerant services using the state machine approach", section 2.
 *
 * <p>A rejected write is an ordinary outcome, identical on every replica. An exception means that
 * this release does not know the command, and the replica must stop.
 */
public final class Transition {
  private Transition() {}

  /** Returns true if the write depends on the current row, which the caller must then read. */
  public static boolean readsCurrent(Write write) {
    return write.getKindCase() != Write.KindCase.PUT || write.getKeepExpiry();
  }

  /**
   * Applies one write.
   *
   * @param current the key's current row, or null if there is none; ignored unless {@link
   *     #readsCurrent}. An expired row counts as absent
   * @param version the version of the new row, unique among all writes of this key
   * @param shardTimeMillis the time from which the row's TTL is counted
   */
  public static AppliedWrite apply(
      Write write, @Nullable Row current, LogVersion version, long shardTimeMillis) {
    Row live = current != null && current.isLiveAt(shardTimeMillis) ? current : null;
    long expiryMillis =
        write.getKeepExpiry() && live != null
            ? live.expiryMillis()
            : expiry(shardTimeMillis, write.getTtlMillis());
    return switch (write.getKindCase()) {
      case PUT -> stored(write.getPut(), expiryMillis, version);
      case DELETE -> delete(live, version);
      case COMPARE_AND_SET -> compareAndSet(write.getCompareAndSet(), expiryMillis, live, version);
      case INCREMENT -> increment(write.getIncrement(), 0, live, version);
      case INCREMENT_OR_BEGIN ->
          increment(write.getIncrementOrBegin(), expiryMillis, live, version);
      case TOUCH -> touch(expiryMillis, live, version);
      case GET_AND_SET -> withOldValue(live, stored(write.getGetAndSet(), expiryMillis, version));
      case GET_AND_DELETE -> withOldValue(live, delete(live, version));
      case CHECK -> unchanged(holds(write.getCheck(), live), live);
      case GET -> unchanged(true, live);
      case KIND_NOT_SET -> throw new UnknownCommandException("unknown kind of write");
    };
  }

  /**
   * Applies the writes of a batch atomically and in order. Each write sees the effects of the
   * previous ones.
   *
   * <p>If a compare-and-set fails, it is the last part of the outcome, and the earlier parts are
   * blank because they were rolled back. If any write is rejected, the whole batch is rejected.
   *
   * @param read returns rows as they were before the batch
   * @param version the version of all rows that the batch writes
   */
  public static BatchApplied applyBatch(
      Batch batch,
      Function<ByteString, @Nullable Row> read,
      LogVersion version,
      long shardTimeMillis) {
    Map<ByteString, Effect> effects = new LinkedHashMap<>();
    WriteOutcome.Builder outcome = WriteOutcome.newBuilder().setApplied(true);
    for (Write write : batch.getWritesList()) {
      Row current = readsCurrent(write) ? rowAfter(effects, write.getKey(), read) : null;
      AppliedWrite applied = apply(write, current, version, shardTimeMillis);
      if (Outcomes.isRefusal(applied.outcome())) {
        return undoneByRefusal(applied.outcome(), outcome.getPartsCount(), batch);
      }
      if (!applied.outcome().getApplied()) {
        return undoneByMismatch(applied.outcome(), outcome.getPartsCount());
      }
      outcome.addParts(applied.outcome());
      if (!(applied.effect() instanceof Effect.None)) {
        effects.put(write.getKey(), applied.effect());
      }
    }
    return new BatchApplied(outcome.setVersion(bytes(version)).build(), effects);
  }

  /** Returns the expiry in shard time, or 0 for never. Saturates at {@link Long#MAX_VALUE}. */
  static long expiry(long shardTimeMillis, long ttlMillis) {
    if (ttlMillis == 0) {
      return 0;
    }
    boolean beyond = ttlMillis < 0 || ttlMillis > Long.MAX_VALUE - shardTimeMillis;
    return beyond ? Long.MAX_VALUE : shardTimeMillis + ttlMillis;
  }

  private static AppliedWrite stored(ByteString payload, long expiryMillis, LogVersion version) {
    Row row = new Row(0, expiryMillis, version, payload);
    return new AppliedWrite(Outcomes.written(version), new Effect.Store(row));
  }

  private static AppliedWrite delete(@Nullable Row current, LogVersion version) {
    boolean existed = current != null;
    WriteOutcome outcome = done(version).setExisted(existed).build();
    return new AppliedWrite(outcome, existed ? Effect.REMOVE : Effect.NONE);
  }

  private static AppliedWrite compareAndSet(
      CompareAndSet change, long expiryMillis, @Nullable Row current, LogVersion version) {
    if (!holds(change, current)) {
      return unchanged(false, current);
    }
    return switch (change.getUpdateCase()) {
      case VALUE -> stored(change.getValue(), expiryMillis, version);
      case DELETE -> new AppliedWrite(Outcomes.DONE, current == null ? Effect.NONE : Effect.REMOVE);
      case UPDATE_NOT_SET ->
          throw new UnknownCommandException("unknown kind of compare-and-set update");
    };
  }

  private static AppliedWrite unchanged(boolean holds, @Nullable Row current) {
    ByteString version = current == null ? ByteString.EMPTY : bytes(current);
    return new AppliedWrite(
        WriteOutcome.newBuilder().setApplied(holds).setVersion(version).build(), Effect.NONE);
  }

  private static boolean holds(CompareAndSet change, @Nullable Row current) {
    return switch (change.getExpectedCase()) {
      case ABSENT -> current == null;
      case VERSION -> current != null && bytes(current).equals(change.getVersion());
      case PRESENT -> current != null;
      case EXPECTED_VALUE -> current != null && current.payload().equals(change.getExpectedValue());
      case EXPECTED_NOT_SET ->
          throw new UnknownCommandException("unknown kind of compare-and-set condition");
    };
  }

  /** Applies an increment. An existing row keeps its expiry; a new one gets the given one. */
  private static AppliedWrite increment(
      long delta, long firstExpiryMillis, @Nullable Row current, LogVersion version) {
    OptionalLong before =
        current == null ? OptionalLong.of(0) : DecimalNumber.parse(current.payload());
    if (before.isEmpty()) {
      return refused(
          Failure.NOT_A_NUMBER,
          "the value to increment has "
              + (current == null ? 0 : current.payload().size())
              + " bytes and is not a decimal number of 64 bits; put one first");
    }
    long after = before.getAsLong() + delta;
    if (overflows(before.getAsLong(), delta, after)) {
      return refused(
          Failure.NUMBER_OVERFLOW,
          "the sum of " + before.getAsLong() + " and " + delta + " needs more than 64 bits");
    }
    long expiryMillis = current == null ? firstExpiryMillis : current.expiryMillis();
    Row sum = new Row(0, expiryMillis, version, DecimalNumber.format(after));
    return new AppliedWrite(done(version).setNumber(after).build(), new Effect.Store(sum));
  }

  private static AppliedWrite touch(long expiryMillis, @Nullable Row current, LogVersion version) {
    if (current == null) {
      return new AppliedWrite(Outcomes.DONE, Effect.NONE);
    }
    AppliedWrite stored = stored(current.payload(), expiryMillis, version);
    return new AppliedWrite(stored.outcome().toBuilder().setExisted(true).build(), stored.effect());
  }

  /** Adds the previous value to the outcome, or rejects the change if that value is too large. */
  private static AppliedWrite withOldValue(@Nullable Row before, AppliedWrite change) {
    if (before == null) {
      return change;
    }
    ByteString value = before.payload();
    if (value.size() > Limits.OLD_VALUE_BYTES_MAX) {
      return refused(
          Failure.OLD_VALUE_TOO_LARGE,
          "bytes of the value that is there: "
              + value.size()
              + ", limit OLD_VALUE_BYTES_MAX = "
              + Limits.OLD_VALUE_BYTES_MAX
              + "; get it, then write with a compare-and-set");
    }
    WriteOutcome outcome = change.outcome().toBuilder().setExisted(true).setOldValue(value).build();
    return new AppliedWrite(outcome, change.effect());
  }

  /** Returns true if the sum's sign differs from that of both operands (Hacker's Delight, 2-13). */
  static boolean overflows(long a, long b, long sum) {
    return ((a ^ sum) & (b ^ sum)) < 0;
  }

  private static @Nullable Row rowAfter(
      Map<ByteString, Effect> effects,
      ByteString key,
      Function<ByteString, @Nullable Row> rowsBefore) {
    Effect effect = effects.get(key);
    if (effect == null) {
      return rowsBefore.apply(key);
    }
    return effect instanceof Effect.Store store ? store.row() : null;
  }

  private static BatchApplied undoneByRefusal(WriteOutcome refusal, int position, Batch batch) {
    WriteOutcome outcome =
        refusal.toBuilder()
            .setMessage(
                String.format(
                    Locale.ROOT, // outcomes are replicated, so they must not depend on the locale
                    "write %d of %d in the batch: %s",
                    position + 1,
                    batch.getWritesCount(),
                    refusal.getMessage()))
            .build();
    return new BatchApplied(outcome, Map.of());
  }

  private static BatchApplied undoneByMismatch(WriteOutcome mismatch, int position) {
    WriteOutcome.Builder outcome = WriteOutcome.newBuilder();
    for (int i = 0; i < position; i++) {
      outcome.addParts(WriteOutcome.getDefaultInstance());
    }
    return new BatchApplied(outcome.addParts(mismatch).build(), Map.of());
  }

  private static AppliedWrite refused(Failure failure, String message) {
    return new AppliedWrite(Outcomes.refused(failure, message), Effect.NONE);
  }

  private static WriteOutcome.Builder done(LogVersion version) {
    return WriteOutcome.newBuilder().setApplied(true).setVersion(bytes(version));
  }

  private static ByteString bytes(Row row) {
    return ByteString.copyFrom(row.version().toBytes());
  }

  private static ByteString bytes(LogVersion version) {
    return UnsafeByteOperations.unsafeWrap(version.toBytes());
  }
}
