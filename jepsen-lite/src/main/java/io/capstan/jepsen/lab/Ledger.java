package io.capstan.jepsen.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Keyspace;
import io.capstan.client.Value;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Writes rows round after round, and finds the acknowledged ones that are not there. Each round
 * writes the same keys, so the data does not grow.
 *
 * <p>Thread safety: {@link #write} for one thread at a time; between rounds nothing is under way.
 */
final class Ledger {
  private static final int KEYS_AT_ONCE = 100;

  /** A read that fails ends the lab, so it outlasts a stall and an election. */
  private static final Duration CHECK_DEADLINE = Duration.ofMinutes(1);

  private final Keyspace rows;
  private final Keyspace checked;
  private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
  private int round;
  private int written;

  /**
   * Has written nothing yet.
   *
   * @param rows whose reads see every acknowledged write
   */
  Ledger(Keyspace rows) {
    this.rows = rows;
    this.checked = rows.with(rows.async().options().withDeadline(CHECK_DEADLINE));
  }

  CompletionStage<?> write() {
    int number = written++;
    return rows.async().put(key(number), value()).thenRun(() -> acknowledged.add(number));
  }

  int acknowledged() {
    return acknowledged.size();
  }

  /** Ends the round; answers with the number of its writes that are lost. */
  int endRound() {
    List<byte[]> keys = acknowledged.stream().map(Ledger::key).toList();
    int lost = 0;
    for (int from = 0; from < keys.size(); from += KEYS_AT_ONCE) {
      for (Optional<Value> row :
          checked
              .batchGet(keys.subList(from, Math.min(keys.size(), from + KEYS_AT_ONCE)))
              .value()) {
        lost += row.isPresent() && Arrays.equals(row.get().bytes(), value()) ? 0 : 1;
      }
    }
    acknowledged.clear();
    written = 0;
    round++;
    return lost;
  }

  private byte[] value() {
    return ("round " + round).getBytes(UTF_8);
  }

  private static byte[] key(int number) {
    return ("ledger:" + number).getBytes(UTF_8);
  }
}
