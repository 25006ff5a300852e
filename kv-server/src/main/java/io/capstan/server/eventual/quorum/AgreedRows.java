package io.capstan.server.eventual.quorum;

import java.util.Map;
import java.util.Set;

/**
 * The rows on which a read quorum agrees.
 *
 * @param answered the nodes that returned exactly these rows
 */
public record AgreedRows(KeyRows rows, Set<String> answered) {
  /** Returns a result in which every key is skipped. */
  public static AgreedRows none() {
    return new AgreedRows(new KeyRows(), Set.of());
  }

  static AgreedRows of(Map<String, KeyRows> byNode) {
    return new AgreedRows(
        byNode.values().stream().reduce(KeyRows::agreeing).orElseThrow(), byNode.keySet());
  }
}
