package io.capstan.jepsen.checker.transaction;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A union-find structure that groups the keys connected by transactions. Not thread-safe. */
final class KeyGroups {
  private final Map<String, String> parents = new HashMap<>();
  private final Map<String, Integer> sizes = new HashMap<>();

  KeyGroups(List<Txn> txns) {
    for (Txn txn : txns) {
      txn.steps().forEach(step -> merge(groupOf(txn.steps().get(0).key()), groupOf(step.key())));
    }
  }

  /** Returns the key that represents the group. */
  String groupOf(String key) {
    String parent = parents.get(key);
    return parent == null ? key : groupOf(parent);
  }

  /** Returns the number of keys in a key's group. */
  int size(String key) {
    return sizes.getOrDefault(groupOf(key), 1);
  }

  private void merge(String one, String other) {
    if (size(one) < size(other)) {
      merge(other, one);
    } else if (!one.equals(other)) {
      sizes.put(one, size(one) + size(other));
      parents.put(other, one);
    }
  }
}
