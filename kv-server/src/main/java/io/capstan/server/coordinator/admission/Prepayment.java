package io.capstan.server.coordinator.admission;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The permits that the rate limits have charged for one subpack.
 *
 * @param paidOffNanos the result of each limit's {@link RateLimit#charge}
 */
record Prepayment(
    @Nullable RateLimit keyspaceLimit,
    Function<ByteString, @Nullable RateLimit> keyLimits,
    Map<RateLimit, Long> paidOffNanos) {
  static final Prepayment FREE = new Prepayment(null, key -> null, Map.of());

  /** Charges one request per key to every limit that applies, or returns null and charges none. */
  static @Nullable Prepayment of(
      List<ByteString> keys,
      @Nullable RateLimit keyspaceLimit,
      Function<ByteString, @Nullable RateLimit> keyLimits,
      long nowNanos) {
    Prepayment payment = new Prepayment(keyspaceLimit, keyLimits, new HashMap<>());
    for (Map.Entry<RateLimit, Integer> cost : payment.requests(keys).entrySet()) {
      OptionalLong paidOff = cost.getKey().charge(cost.getValue(), nowNanos);
      if (paidOff.isEmpty()) {
        payment.refund(keys, nowNanos);
        return null;
      }
      payment.paidOffNanos.put(cost.getKey(), paidOff.getAsLong());
    }
    return payment;
  }

  /** Takes back the charges for deferred operations. Must be called at most once. */
  void refund(List<ByteString> keys, long nowNanos) {
    requests(keys)
        .forEach((limit, requests) ->
            limit.refund(requests, paidOffNanos.getOrDefault(limit, nowNanos), nowNanos));
  }

  private Map<RateLimit, Integer> requests(List<ByteString> keys) {
    Map<RateLimit, Integer> requests = new HashMap<>();
    if (keyspaceLimit != null) {
      requests.put(keyspaceLimit, keys.size());
    }
    for (ByteString key : keys) {
      RateLimit limit = keyLimits.apply(key);
      if (limit != null) {
        requests.merge(limit, 1, Integer::sum);
      }
    }
    return requests;
  }
}
