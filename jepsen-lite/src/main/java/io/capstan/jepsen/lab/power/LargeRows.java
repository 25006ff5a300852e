package io.capstan.jepsen.lab.power;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Lists;
import io.capstan.client.Keyspace;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.lab.load.BulkLoader;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * Incompressible rows, which make restores and rebuilds use files. The key determines the value.
 */
record LargeRows(List<String> keys) {
  private static final int ROW_BYTES = 32 << 10;
  private static final int BATCH_KEYS = 16;

  /** Chooses rows of the given total size in the given slices. */
  static LargeRows of(int mebibytes, IntPredicate slices) {
    return new LargeRows(
        Stream.iterate(0, number -> number + 1)
            .map(number -> "large-" + number)
            .filter(key -> slices.test(Token.sliceOf(bytes(key))))
            .limit(((long) mebibytes << 20) / ROW_BYTES)
            .toList());
  }

  /** Blocks until all rows are acknowledged. */
  void write(Keyspace rows) throws InterruptedException {
    new BulkLoader(BATCH_KEYS, Duration.ofMinutes(2))
        .writeUntilAcknowledged(
            keys.size(), i -> rows.async().put(bytes(keys.get(i)), value(keys.get(i))));
  }

  /** Describes each row that is missing or corrupt. */
  List<String> lost(Keyspace rows) {
    List<String> lost = new ArrayList<>();
    for (List<String> batch : Lists.partition(keys, BATCH_KEYS)) {
      List<byte[]> wanted = batch.stream().map(LargeRows::bytes).toList();
      var found = Retried.get("the rows are read", () -> rows.batchGet(wanted).value());
      for (int i = 0; i < batch.size(); i++) {
        byte[] expected = value(batch.get(i));
        if (found.get(i).filter(row -> Arrays.equals(row.bytes(), expected)).isEmpty()) {
          lost.add(batch.get(i) + " is missing or corrupt");
        }
      }
    }
    return lost;
  }

  private static byte[] bytes(String key) {
    return key.getBytes(UTF_8);
  }

  private static byte[] value(String key) {
    byte[] value = new byte[ROW_BYTES];
    Randoms.seeded(key.hashCode()).nextBytes(value);
    return value;
  }
}
