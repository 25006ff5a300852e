package io.capstan.jepsen.lab.load;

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
 * A writer that detects lost acknowledged writes, in rounds. Each round writes the same keys, so
 * the data set does not grow.
 *
 * <p>Thread safety: only one thread at a time may call {@link #write}, and no write may be in
 * flight between rounds.
 */
public final class Ledger {
  private static final int KEYS_AT_ONCE = 100;

  /** Long enough to outlast a stall and an election, because a failed read aborts the lab. */
  private static final Duration CHECK_DEADLINE = Duration.ofMinutes(1);

  private final Keyspace rows;
  private final Keyspace checked;
  private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
  private int round;
  private int written;

  /**
   * Creates a ledger.
   *
   * @param rows a keyspace whose reads see every acknowledged write
   */
  public Ledger(Keyspace rows) {
    this.rows = rows;
    this.checked = rows.with(rows.async().options().withDeadline(CHECK_DEADLINE));
  }

  public CompletionStage<?> write() {
    int number = written++;
    return rows.async().put(key(number), value()).thenRun(() -> acknowledged.add(number));
  }

  public int acknowledged() {
    return acknowledged.size();
  }

  /** Ends the round and returns the number of its acknowledged writes that were lost. */
  public int endRound() {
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
