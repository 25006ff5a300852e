package io.capstan.jepsen.checker.conversion;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The checker of rows with the guarantees that both modes give, so it need not know when a keyspace
 * was converted. Each key has one writer and never the same value twice, and each process is a
 * session.
 *
 * <p>A read has a <i>floor</i>: the latest write that it must reflect. It is wrong if every write
 * that could explain its result precedes that floor. A write of unknown outcome precedes nothing
 * until a read has returned it.
 */
public final class RowChecker {
  public static final String PUT = "put";
  public static final String DELETE = "delete";

  /** A repetition of an earlier put under its original identity, which is not a new write. */
  public static final String RETRY = "retry";

  /** A read at level SESSION. */
  public static final String READ = "read";

  /** A read that must reflect every write which was acknowledged or read before it. */
  public static final String FINAL_READ = "final-read";

  private static final char TTL_MARK = '/';
  private static final Comparator<RowWrite> BY_START = Comparator.comparingInt(RowWrite::start);

  private final Tally values = new Tally("values read");
  private final Tally writes = new Tally("final reads");
  private final Tally sessions = new Tally("reads of rows that their session knew");
  private final Tally deletes = new Tally("reads of deleted rows");
  private final Tally retries = new Tally("reads after the retry of a replaced put");
  private final Tally expiry = new Tally("reads of rows with a TTL");

  private RowChecker() {}

  /** Returns the value of a writer's put with this number. A TTL of zero means none. */
  public static String value(int number, Duration ttl) {
    return ttl.isZero() ? Integer.toString(number) : "" + number + TTL_MARK + ttl.toMillis();
  }

  static Duration ttlOf(String value) {
    int mark = value.indexOf(TTL_MARK);
    return Duration.ofMillis(mark < 0 ? 0 : Long.parseLong(value.substring(mark + 1)));
  }

  public static boolean isWrite(Operation one) {
    return is(PUT, one) || is(DELETE, one);
  }

  static boolean is(String operation, Operation one) {
    return one.invoke().operation().equals(operation);
  }

  /** Returns the verdict of each check. The operations must be in the order of their invocation. */
  public static Map<String, Verdict> check(List<Operation> operations) {
    RowChecker checker = new RowChecker();
    operations.stream()
        .collect(
            Collectors.groupingBy(
                one -> one.invoke().key(), LinkedHashMap::new, Collectors.toList()))
        .values()
        .forEach(ofKey -> checker.new Row(ofKey).check());
    Map<String, Verdict> verdicts = new LinkedHashMap<>();
    verdicts.put("values", checker.values.verdict());
    verdicts.put("writes", checker.writes.verdict());
    verdicts.put("sessions", checker.sessions.verdict());
    verdicts.put("deletes", checker.deletes.verdict());
    verdicts.put("retries", checker.retries.verdict());
    verdicts.put("expiry", checker.expiry.verdict());
    return verdicts;
  }

  private static boolean isAnsweredRead(Operation one) {
    return one.acknowledged() && (is(READ, one) || is(FINAL_READ, one));
  }

  /** The history of one key. */
  private final class Row {
    private final List<Operation> operations;
    private final Map<Integer, RowWrite> byStart = new LinkedHashMap<>();
    private final Map<Integer, RowWrite> floorsByProcess = new HashMap<>();
    private final List<Operation> earlierRetries = new ArrayList<>();

    Row(List<Operation> operations) {
      this.operations = operations;
      byStart.put(RowWrite.INITIAL.start(), RowWrite.INITIAL);
      operations.stream()
          .filter(one -> isWrite(one) && one.end().type() != Event.Type.FAIL)
          .forEach(one -> byStart.put(one.start(), RowWrite.of(one)));
      for (Operation one : operations) {
        if (isAnsweredRead(one)) {
          putReturnedBy(one).ifPresent(put -> byStart.put(put.start(), put.seenBy(one)));
        }
      }
    }

    void check() {
      for (Operation one : operations) {
        if (isWrite(one) && one.acknowledged()) {
          raiseFloor(one, Objects.requireNonNull(byStart.get(one.start())));
        } else if (is(RETRY, one)) {
          earlierRetries.add(one);
        } else if (isAnsweredRead(one)) {
          checkRead(one);
        }
      }
    }

    private void checkRead(Operation read) {
      Optional<RowWrite> put = putReturnedBy(read);
      if (read.end().value() != null) {
        values.record(put.isEmpty(), read + " returns a value that was refused or not written");
        if (put.isEmpty()) {
          return;
        }
      }
      RowWrite floor = floorOf(read);
      Optional<RowWrite> oldest =
          put.map(List::of).orElseGet(() -> causesOfAbsence(read)).stream()
              .filter(write -> !write.precedes(floor))
              .min(BY_START);
      recordOrder(read, floor, oldest.isEmpty());
      put.or(() -> oldest)
          .filter(RowWrite::expires)
          .ifPresent(write ->
              expiry.record(
                  put.isPresent() && write.hasExpiredAt(read.invoke().nanos()),
                  read + " returns an expired row"));
      oldest.ifPresent(write -> raiseFloor(read, write));
    }

    private void recordOrder(Operation read, RowWrite floor, boolean isStale) {
      String example = read + " misses " + floor;
      if (is(FINAL_READ, read)) {
        writes.record(isStale, example);
      } else if (!floor.equals(RowWrite.INITIAL)) {
        sessions.record(isStale, example);
      }
      if (floor.isDelete()) {
        deletes.record(isStale, example);
      }
      for (Operation retry : earlierRetries) {
        putOf(retry.invoke().value())
            .filter(put -> put.precedes(floor))
            .ifPresent(put ->
                retries.record(
                    Objects.equals(put.value(), read.end().value()), example + " after " + retry));
      }
    }

    private RowWrite floorOf(Operation read) {
      return is(FINAL_READ, read)
          ? byStart.values().stream()
              .filter(write -> write.applied() < read.start())
              .max(BY_START)
              .orElseThrow()
          : floorsByProcess.getOrDefault(read.invoke().process(), RowWrite.INITIAL);
    }

    private void raiseFloor(Operation one, RowWrite write) {
      floorsByProcess.merge(
          one.invoke().process(), write, (old, next) -> old.start() > next.start() ? old : next);
    }

    private List<RowWrite> causesOfAbsence(Operation read) {
      return byStart.values().stream()
          .filter(write -> write.start() < read.finish() && write.mayBeAbsentAt(read.end().nanos()))
          .toList();
    }

    private Optional<RowWrite> putReturnedBy(Operation read) {
      return putOf(read.end().value()).filter(put -> put.start() < read.finish());
    }

    private Optional<RowWrite> putOf(@Nullable String value) {
      return byStart.values().stream()
          .filter(write -> value != null && value.equals(write.value()))
          .findFirst();
    }
  }
}
