package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.v1.HotKey;
import io.capstan.v1.Operation;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Watches which keys get the most requests at this node, and keeps keys and keyspaces to their
 * limits. Only hot keys are held to theirs, from the end of the window in which they became hot.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class RequestRates {
  private static final int RETRY_AFTER_MILLIS = 100;

  private final int keyRate;
  private final Map<String, RateLimit> ofKeyspaces = new HashMap<>();
  private final Ticker ticker;
  private final HotKeys hotKeys;
  private final LongAdder refused = new LongAdder();
  private volatile Limited limited = new Limited(List.of(), Map.of());

  /** The limits of the keys that are hot. */
  private record Limited(List<HotKey> hot, Map<HotKeys.Key, RateLimit> limits) {}

  /**
   * Has seen no request yet.
   *
   * @param keyRate requests a second for one key; 0: any number
   * @param keyspaceRates the same for the keyspaces that have a limit, by name
   */
  public RequestRates(int keyRate, Map<String, Integer> keyspaceRates, Ticker ticker) {
    this.keyRate = keyRate;
    this.ticker = ticker;
    this.hotKeys = new HotKeys(ticker.nanos());
    keyspaceRates.forEach(
        (name, rate) -> ofKeyspaces.put(name, new RateLimit(rate, ticker.nanos())));
  }

  /**
   * Counts a request.
   *
   * @throws CapstanException OVERLOADED when its key or its keyspace has had too many
   */
  void admit(String keyspace, Operation operation) {
    ByteString key = Routing.onlyKey(operation);
    if (key != null && hotKeys.samplesNext()) {
      hotKeys.count(new HotKeys.Key(keyspace, key), ticker.nanos());
      if (keyRate > 0) {
        limitHotKeys();
      }
    }
    // The key first: what is refused for it must not use up the quota of the other keys.
    if (key != null && keyRate > 0) {
      require(
          limited.limits().get(new HotKeys.Key(keyspace, key)),
          "this key is hot: a node serves %d requests a second for it (limit-key-rate); see kv admin hot");
    }
    require(
        ofKeyspaces.get(keyspace),
        "a node serves %d requests a second in this keyspace (limit-keyspace-rates)");
  }

  private void require(@Nullable RateLimit limit, String refusal) {
    if (limit != null && !limit.admit(ticker.nanos())) {
      refused.increment();
      throw CapstanException.of(
              Failure.OVERLOADED, String.format(Locale.ROOT, refusal, limit.perSecond()))
          .withRetryAfterMillis(RETRY_AFTER_MILLIS);
    }
  }

  @SuppressWarnings("ReferenceEquality") // another list is another window
  private synchronized void limitHotKeys() {
    List<HotKey> hot = hottest();
    if (hot == limited.hot()) {
      return;
    }
    Map<HotKeys.Key, RateLimit> limits = new HashMap<>();
    for (HotKey each : hot) {
      var key = new HotKeys.Key(each.getKeyspace(), each.getKey());
      limits.put(key, limited.limits().getOrDefault(key, new RateLimit(keyRate, ticker.nanos())));
    }
    limited = new Limited(hot, limits);
  }

  /** The keys with the most requests in the last seconds, the hottest first. */
  public List<HotKey> hottest() {
    return hotKeys.hottest(ticker.nanos());
  }

  /** The requests a second for the hottest key; 0: none stands out. */
  public long highestKeyRate() {
    return hottest().stream().mapToLong(HotKey::getRequestsPerSecond).max().orElse(0);
  }

  /** How many requests were over a limit. */
  public long refused() {
    return refused.sum();
  }
}
