package io.capstan.server.core.crdt;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.CounterState;
import io.capstan.log.v1.CounterState.Offset;
import io.capstan.log.v1.CrdtState;
import io.capstan.log.v1.Tally;
import io.capstan.ring.PartKey;
import io.capstan.ring.Token;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The state of a counter. Its value is everything added, in the state or in part rows, minus what
 * deletions have observed. A deletion thus leaves concurrent additions intact, and a writer can
 * continue its running total across it.
 */
public final class Counters {
  private Counters() {}

  /** Returns the update that sets one writer's running total. */
  public static CrdtState contribution(Tally.Writer writer, long millis) {
    return update(
        CounterState.newBuilder().setAdded(Tally.newBuilder().addWriters(writer)), millis);
  }

  static CounterState observed(CrdtState state, List<Part> parts, long millis) {
    CounterState.Builder observed =
        CounterState.newBuilder()
            .setDeleted(state.getCounter().getAdded())
            .setDeletedMillis(millis);
    for (Part part : parts) {
      if (!isFolded(state, part)) {
        observed
            .addOffsetsBuilder()
            .setRow(hash(part.key()))
            .setWrittenMillis(part.millis())
            .setAmount(exact(part.amount()))
            .setRequest(part.isRequest());
      }
    }
    return observed.build();
  }

  /**
   * Returns the update that subtracts what a read observed. It has the time of the read, so
   * replicas reject it once the counter may have been garbage-collected since.
   */
  public static CrdtState deletion(CounterState observed) {
    return update(
        CounterState.newBuilder()
            .setAdded(observed.getDeleted())
            .setDeleted(observed.getDeleted())
            .addAllOffsets(observed.getOffsetsList())
            .setDeletedMillis(observed.getDeletedMillis()),
        observed.getDeletedMillis());
  }

  /** Returns an update that sets the given fields of the state. */
  public static CrdtState update(CounterState.Builder fields, long millis) {
    return CrdtState.newBuilder()
        .setUpdatedMillis(millis)
        .setCounter(merge(fields.build(), CounterState.getDefaultInstance()))
        .build();
  }

  static CounterState merge(CounterState a, CounterState b) {
    Tally deleted = Tallies.merge(a.getDeleted(), b.getDeleted());
    Map<Long, Offset> offsets = new TreeMap<>();
    Stream.concat(a.getOffsetsList().stream(), b.getOffsetsList().stream())
        .filter(offset -> !isFolded(deleted, offset))
        .forEach(offset -> offsets.merge(offset.getRow(), offset, Counters::later));
    return CounterState.newBuilder()
        .setAdded(Tallies.merge(a.getAdded(), b.getAdded()))
        .setDeleted(deleted)
        .addAllOffsets(offsets.values())
        .setDeletedMillis(Math.max(a.getDeletedMillis(), b.getDeletedMillis()))
        .setSealedBeforeMillis(Math.max(a.getSealedBeforeMillis(), b.getSealedBeforeMillis()))
        .setSealedAtMillis(Math.max(a.getSealedAtMillis(), b.getSealedAtMillis()))
        .setOffsetsNeededMillis(Math.max(a.getOffsetsNeededMillis(), b.getOffsetsNeededMillis()))
        .setCleanedBeforeMillis(Math.max(a.getCleanedBeforeMillis(), b.getCleanedBeforeMillis()))
        .build();
  }

  private static Offset later(Offset a, Offset b) {
    if (a.getWrittenMillis() == b.getWrittenMillis()) {
      return Ties.greater(a, b);
    }
    return a.getWrittenMillis() > b.getWrittenMillis() ? a : b;
  }

  /**
   * Folds the totals whose lease ended before the horizon, and the sealed additions with a request
   * id if no write that missed their markers can still arrive.
   *
   * @param state a state that includes every update before the horizon
   * @param parts all live part rows
   */
  public static CrdtState folded(CrdtState state, List<Part> parts, long horizonMillis) {
    CounterState counter = state.getCounter();
    Tally added = Tallies.foldWriters(counter.getAdded(), horizonMillis);
    long sealed = counter.getSealedBeforeMillis();
    if (sealed > added.getRequestsBeforeMillis() && counter.getSealedAtMillis() < horizonMillis) {
      BigInteger sum =
          parts.stream()
              .filter(part -> part.isRequest() && part.millis() < sealed && !isFolded(state, part))
              .map(Part::amount)
              .reduce(BigInteger.ZERO, BigInteger::add);
      added = Tallies.foldRequests(added, sealed, sum.add(lost(state, parts, sealed)));
    }
    return CrdtRows.merge(state, update(CounterState.newBuilder().setAdded(added), 0));
  }

  /**
   * Returns the sum of the additions before a time that a deletion has observed, but whose rows
   * were lost before they had settled. Their offsets are about to apply to the folded sum, so it
   * must include them.
   */
  private static BigInteger lost(CrdtState state, List<Part> parts, long beforeMillis) {
    Map<Long, Offset> missing = new HashMap<>(offsets(state));
    parts.stream()
        .filter(part -> !part.row().isDeleted())
        .forEach(part -> missing.remove(hash(part.key())));
    return missing.values().stream()
        .filter(offset -> offset.getRequest() && offset.getWrittenMillis() < beforeMillis)
        .map(offset -> BigInteger.valueOf(offset.getAmount()))
        .reduce(BigInteger.ZERO, BigInteger::add);
  }

  /** Returns true if the state includes the amount of a part row. */
  public static boolean isFolded(CrdtState state, Part part) {
    return part.isRequest()
        && part.millis() < state.getCounter().getAdded().getRequestsBeforeMillis();
  }

  private static boolean isFolded(Tally tally, Offset offset) {
    return offset.getRequest() && offset.getWrittenMillis() < tally.getRequestsBeforeMillis();
  }

  /** Returns the counter's value without its part rows. */
  static BigInteger share(CrdtState state) {
    CounterState counter = state.getCounter();
    return counter.getOffsetsList().stream()
        .filter(offset -> isFolded(counter.getAdded(), offset))
        .map(offset -> BigInteger.valueOf(offset.getAmount()))
        .reduce(
            Tallies.sum(counter.getAdded()).subtract(Tallies.sum(counter.getDeleted())),
            BigInteger::subtract);
  }

  /** Returns what deletions have observed of part rows, by the {@link #hash} of their keys. */
  static Map<Long, Offset> offsets(CrdtState state) {
    CounterState counter = state.getCounter();
    return counter.getOffsetsList().stream()
        .filter(offset -> !isFolded(counter.getAdded(), offset))
        .collect(Collectors.toMap(Offset::getRow, offset -> offset));
  }

  static long hash(PartKey key) {
    return Token.of(key.row().toByteArray());
  }

  static boolean isEmpty(CrdtState state) {
    return share(state).signum() == 0;
  }

  static CrdtState since(CrdtState state, long millis) {
    CounterState counter = state.getCounter();
    CounterState.Builder recent = CounterState.newBuilder();
    counter.getAdded().getWritersList().stream()
        .filter(writer -> writer.getLeaseUntilMillis() >= millis)
        .forEach(recent.getAddedBuilder()::addWriters);
    return counter.getDeletedMillis() >= Math.max(1, millis)
        ? CrdtRows.merge(update(recent, 0), deletion(counter))
        : update(recent, 0);
  }

  static boolean needsOffsets(CrdtState state) {
    CounterState counter = state.getCounter();
    return counter.getOffsetsNeededMillis()
        >= Math.max(1, counter.getAdded().getWritersBeforeMillis());
  }

  static long foldableFromMillis(CrdtState state) {
    CounterState counter = state.getCounter();
    LongStream.Builder due = LongStream.builder();
    counter.getAdded().getWritersList().forEach(writer -> due.add(writer.getLeaseUntilMillis()));
    if (counter.getSealedBeforeMillis() > counter.getCleanedBeforeMillis()) {
      due.add(counter.getSealedAtMillis());
    }
    if (counter.getDeletedMillis() >= Math.max(1, counter.getAdded().getWritersBeforeMillis())) {
      due.add(counter.getDeletedMillis());
    }
    return due.build().min().orElse(CrdtRows.NEVER);
  }

  /** Returns a counter's value as a long, or throws LIMIT_EXCEEDED. */
  public static long exact(BigInteger sum) {
    if (sum.bitLength() >= Long.SIZE) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED, "the counter would overflow the range -2^63 to 2^63-1");
    }
    return sum.longValue();
  }
}
