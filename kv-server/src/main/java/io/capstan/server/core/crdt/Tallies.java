package io.capstan.server.core.crdt;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Tally;
import io.capstan.log.v1.Tally.Writer;
import java.math.BigInteger;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The sum of a counter's additions: a running total per writer (a PN-counter; Shapiro et al., 2011)
 * and the sums into which older additions have been folded. Each sum is determined by its cutoff
 * time, so a merge takes the sum with the later cutoff.
 */
final class Tallies {
  private Tallies() {}

  static Tally merge(Tally a, Tally b) {
    Tally writers = later(a, b, Tally::getWritersBeforeMillis, Tally::getWritersSum);
    Tally requests = later(a, b, Tally::getRequestsBeforeMillis, Tally::getRequestsSum);
    Map<Long, Writer> active = new TreeMap<>();
    Stream.concat(a.getWritersList().stream(), b.getWritersList().stream())
        .filter(writer -> writer.getLeaseUntilMillis() >= writers.getWritersBeforeMillis())
        .forEach(writer -> active.merge(writer.getId(), writer, Tallies::later));
    return Tally.newBuilder()
        .addAllWriters(active.values())
        .setWritersBeforeMillis(writers.getWritersBeforeMillis())
        .setWritersSum(writers.getWritersSum())
        .setRequestsBeforeMillis(requests.getRequestsBeforeMillis())
        .setRequestsSum(requests.getRequestsSum())
        .build();
  }

  private static Tally later(
      Tally a, Tally b, ToLongFunction<Tally> cutoff, Function<Tally, ByteString> sum) {
    return Comparator.comparingLong(cutoff).thenComparing(sum, Ties::compare).compare(a, b) >= 0
        ? a
        : b;
  }

  private static Writer later(Writer a, Writer b) {
    if (a.getSequence() == b.getSequence()) {
      return Ties.greater(a, b);
    }
    return a.getSequence() > b.getSequence() ? a : b;
  }

  static BigInteger sum(Tally tally) {
    return sum(tally.getWritersList().stream())
        .add(number(tally.getWritersSum()))
        .add(number(tally.getRequestsSum()));
  }

  /** Folds the totals whose lease ended before the horizon. */
  static Tally foldWriters(Tally tally, long horizonMillis) {
    BigInteger ended =
        sum(
            tally.getWritersList().stream()
                .filter(writer -> writer.getLeaseUntilMillis() < horizonMillis));
    return merge(
        tally,
        Tally.newBuilder()
            .setWritersBeforeMillis(horizonMillis)
            .setWritersSum(bytes(number(tally.getWritersSum()).add(ended)))
            .build());
  }

  /** Folds the remaining additions with a request id from before a time, given their sum. */
  static Tally foldRequests(Tally tally, long beforeMillis, BigInteger sum) {
    return tally.toBuilder()
        .setRequestsBeforeMillis(beforeMillis)
        .setRequestsSum(bytes(number(tally.getRequestsSum()).add(sum)))
        .build();
  }

  private static BigInteger sum(Stream<Writer> writers) {
    return writers
        .map(writer -> BigInteger.valueOf(writer.getTotal()))
        .reduce(BigInteger.ZERO, BigInteger::add);
  }

  private static BigInteger number(ByteString bytes) {
    return bytes.isEmpty() ? BigInteger.ZERO : new BigInteger(bytes.toByteArray());
  }

  private static ByteString bytes(BigInteger number) {
    return number.signum() == 0 ? ByteString.EMPTY : ByteString.copyFrom(number.toByteArray());
  }
}
