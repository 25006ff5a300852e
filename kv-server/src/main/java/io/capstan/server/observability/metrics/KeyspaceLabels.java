package io.capstan.server.observability.metrics;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The metric label values for keyspaces. Keyspaces beyond the first {@value #KEYSPACES_MAX} share
 * the label {@value #OTHER}, which bounds the number of time series. Thread-safe.
 */
final class KeyspaceLabels {
  static final int KEYSPACES_MAX = 64;
  static final String OTHER = "other";
  private static final String NONE = "none";

  private final Map<String, String> labels = new ConcurrentHashMap<>();

  KeyspaceLabels() {
    labels.put("", NONE);
  }

  /** Returns the label of a keyspace, whose name is empty for a request without one. */
  String of(String keyspace) {
    String label = labels.get(keyspace);
    if (label != null) {
      return label;
    }
    return isFull() ? labels.getOrDefault(keyspace, OTHER) : admit(keyspace);
  }

  private boolean isFull() {
    // The extra entry is the label for requests without a keyspace.
    return labels.size() >= KEYSPACES_MAX + 1;
  }

  private synchronized String admit(String keyspace) {
    if (!isFull()) {
      labels.put(keyspace, keyspace);
    }
    return labels.getOrDefault(keyspace, OTHER);
  }
}
