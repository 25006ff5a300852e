package io.capstan.jepsen.lab.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Longs;
import io.capstan.client.Keyspace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;

/**
 * A record of writes that detects the loss of acknowledged ones. Each write stores a version number
 * in a row. A row must then hold at least its last acknowledged version, and at most the last one
 * sent, since a failed write may still take effect. An absent row has version 0. Thread-safe. Check
 * for lost writes only after writing has stopped.
 */
public final class Ledger {
  private static final int BATCH_KEYS = 100;

  /** Long enough to outlast a stall and an election, because a failed read aborts the lab. */
  private static final Duration CHECK_DEADLINE = Duration.ofMinutes(1);

  private final BiFunction<byte[], byte[], CompletionStage<?>> put;
  private final String padding;
  private final Map<String, Long> sent = new ConcurrentHashMap<>();
  private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();
  private final LongAdder acknowledgments = new LongAdder();

  /**
   * Creates an empty ledger.
   *
   * @param put starts a write of the given key and value
   * @param paddingBytes the number of bytes appended to each value
   */
  public Ledger(BiFunction<byte[], byte[], CompletionStage<?>> put, int paddingBytes) {
    this.put = put;
    this.padding = " ".repeat(paddingBytes);
  }

  /** Starts a write. The version must be positive and greater than the key's earlier versions. */
  public CompletionStage<?> write(String key, long version) {
    sent.put(key, version);
    return put.apply(key.getBytes(UTF_8), (version + padding).getBytes(UTF_8))
        .thenRun(() -> {
          acknowledged.merge(key, version, Math::max);
          acknowledgments.increment();
        });
  }

  /**
   * Returns a copy that expects only the writes acknowledged so far, as a backup must have them.
   */
  public Ledger acknowledgedSoFar() {
    Ledger copy = new Ledger(put, 0);
    copy.acknowledged.putAll(acknowledged);
    copy.acknowledged.keySet().forEach(key -> copy.sent.put(key, Long.MAX_VALUE));
    return copy;
  }

  public long acknowledged() {
    return acknowledgments.sum();
  }

  /**
   * Reads every written row and describes each one that is corrupt or holds an impossible version.
   *
   * @param rows a keyspace whose reads see every acknowledged write
   */
  public List<String> lost(Keyspace rows) {
    Keyspace checked = rows.with(rows.async().options().withDeadline(CHECK_DEADLINE));
    List<String> keys = List.copyOf(sent.keySet());
    Map<String, byte[]> found = new HashMap<>();
    for (int from = 0; from < keys.size(); from += BATCH_KEYS) {
      List<String> batch = keys.subList(from, Math.min(keys.size(), from + BATCH_KEYS));
      var values =
          checked.batchGet(batch.stream().map(key -> key.getBytes(UTF_8)).toList()).value();
      for (int i = 0; i < batch.size(); i++) {
        String key = batch.get(i);
        values.get(i).ifPresent(value -> found.put(key, value.bytes()));
      }
    }
    return lost(found);
  }

  /** Describes each written row that is corrupt or holds an impossible version, in key order. */
  public List<String> lost(Map<String, byte[]> found) {
    List<String> lost = new ArrayList<>();
    new TreeMap<>(sent)
        .forEach((key, lastSent) -> {
          byte[] value = found.get(key);
          Long stored = Longs.tryParse(value == null ? "0" : new String(value, UTF_8).strip());
          long lastAcknowledged = acknowledged.getOrDefault(key, 0L);
          if (stored == null || stored < lastAcknowledged || stored > lastSent) {
            String actual = stored == null ? "a corrupt value" : stored.toString();
            lost.add(
                "%s has %s, acknowledged %d of %d"
                    .formatted(key, actual, lastAcknowledged, lastSent));
          }
        });
    return lost;
  }
}
