package io.capstan.client;

import java.util.List;
import java.util.Optional;

/**
 * The result of one call, with its receipts if they were requested.
 *
 * @param value the result of the operation
 * @param receipts one receipt per request that the call was divided into; empty unless {@link
 *     RequestOptions#receipt()} is set
 */
public record Answer<T>(T value, List<Receipt> receipts) {
  public Answer {
    receipts = List.copyOf(receipts);
  }

  /** Returns the first receipt, which is the only one for a single-shard call. */
  public Optional<Receipt> receipt() {
    return receipts.stream().findFirst();
  }
}
