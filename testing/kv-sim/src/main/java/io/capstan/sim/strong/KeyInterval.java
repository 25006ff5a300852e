package io.capstan.sim.strong;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Row;
import io.capstan.client.ScanRange;
import io.capstan.sim.strong.model.Action;
import io.capstan.sim.strong.model.Key;
import io.capstan.sim.strong.model.Verdict;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.random.RandomGenerator;

/**
 * A range to scan or delete.
 *
 * @param keys all keys that can be in the range, in scan order
 */
record KeyInterval(String keyspace, ScanRange range, List<Key> keys) {
  /**
   * Returns all registers or counters of a keyspace, or those of a tag, possibly from one key on.
   */
  static KeyInterval around(Key key, Keys all, RandomGenerator random) {
    String prefix =
        key.name().substring(0, random.nextInt(3) > 0 ? 1 : key.name().indexOf('}') + 1);
    String start = random.nextInt(4) == 0 ? key.name() : "";
    return new KeyInterval(
        key.keyspace(),
        ScanRange.prefix(prefix.getBytes(UTF_8)).from(start.getBytes(UTF_8)),
        all.in(key.keyspace())
            .where(each -> each.name().startsWith(prefix) && each.name().compareTo(start) >= 0)
            .all());
  }

  static KeyInterval whole(String keyspace, Keys all) {
    return new KeyInterval(keyspace, ScanRange.all(), all.in(keyspace).all());
  }

  /** Returns this range, sometimes reversed and sometimes with a limit. */
  KeyInterval varied(RandomGenerator random) {
    boolean reverse = random.nextInt(3) == 0;
    return new KeyInterval(
        keyspace,
        range.reverse(reverse).limit(random.nextInt(3) == 0 ? random.nextInt(1, 4) : 0),
        reverse ? keys.stream().sorted(Comparator.reverseOrder()).toList() : keys);
  }

  /**
   * Returns what the rows claim about each key. If they are only a beginning, they claim nothing
   * beyond the last.
   */
  List<Action.Read> reads(List<Row> rows, boolean isLastPage, Verdict verdict) {
    boolean reachedEnd = isLastPage && (range.limit() == 0 || rows.size() < range.limit());
    Queue<Row> left = new ArrayDeque<>(rows);
    List<Action.Read> reads = new ArrayList<>();
    for (Key key : keys) {
      if (!left.isEmpty() && Arrays.equals(left.element().key(), key.bytes())) {
        reads.add(new Action.Read(key, new String(left.remove().value(), UTF_8)));
      } else if (reachedEnd || !left.isEmpty()) {
        reads.add(new Action.Read(key, null));
      }
    }
    verdict.require(left.isEmpty(), () -> "a scan of " + keys + " returned " + rows);
    return reads;
  }
}
