package io.capstan.client.merge;

import io.capstan.client.Receipt;
import io.capstan.client.Value;
import java.util.List;

/**
 * The values of a key, of which there are several after concurrent writes.
 *
 * @param values the values, newest first; empty if the key does not exist
 * @param seen the context to pass to a write that replaces these values
 * @param receipts the receipts, if requested
 */
public record Siblings(List<Value> values, Seen seen, List<Receipt> receipts) {
  public Siblings {
    values = List.copyOf(values);
    receipts = List.copyOf(receipts);
  }
}
