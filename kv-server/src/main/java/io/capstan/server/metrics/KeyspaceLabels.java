package io.capstan.server.metrics;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The metric label values for keyspaces. Keyspaces beyond the first {@value #KEYSPACES_MAX} share
 * the label {@value #OTHER}, which bounds the number of time series.
 *
 * <p>Thread safety: safe for concurrent use.
 */
final class KeyspaceLabels {
  static final int KEYSPACES_MAX = 64;
  static final String OTHER = "other";
  private static final String NONE = "none";

  private final Map<String, String> labels = new ConcurrentHashMap<>();

  KeyspaceLabels() {
    labels.put("", NONE);
  }

  /**
   * Returns the label of a keyspace.
   *
   * @param keyspace the keyspace's name, or empty for a request without a keyspace
   */
  String of(String keyspace) {
    String label = labels.get(keyspace);
    return label == null ? admit(keyspace) : label;
  }

  /** Assigns the keyspace its own label if the limit has not been reached. */
  private synchronized String admit(String keyspace) {
    // The extra entry is the label for requests without a keyspace.
    if (labels.size() < KEYSPACES_MAX + 1) {
      labels.put(keyspace, keyspace);
    }
    return labels.getOrDefault(keyspace, OTHER);
  }
}
