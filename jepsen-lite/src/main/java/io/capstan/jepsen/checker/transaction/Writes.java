package io.capstan.jepsen.checker.transaction;

import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The index from values to their writers. It also tracks which transactions committed: those that
 * were acknowledged, and indeterminate ones whose writes were read. All others can be assumed to
 * have aborted, because no read depends on them. Not thread-safe.
 */
final class Writes {
  /**
   * One write of a key.
   *
   * @param previous the value of the transaction's preceding write of the key, if any
   * @param last whether this is the transaction's final write of the key
   */
  record Write(Txn txn, String value, @Nullable String previous, boolean last) {}

  private final Map<String, Map<String, Write>> byKey = new HashMap<>();
  private final BitSet committed = new BitSet();
  private final DataModel model;
  private final Anomalies anomalies;
  private final Set<String> ambiguous = new HashSet<>();

  Writes(List<Txn> txns, DataModel model, Anomalies anomalies) {
    this.model = model;
    this.anomalies = anomalies;
    for (Txn txn : txns) {
      committed.set(txn.id(), txn.operation().acknowledged());
      txn.stepsByKey().forEach((key, steps) -> index(txn, key, steps));
    }
  }

  private void index(Txn txn, String key, List<MicroOp> steps) {
    List<String> values =
        steps.stream().filter(step -> !step.isRead()).map(MicroOp::value).toList();
    Map<String, Write> writes = byKey.computeIfAbsent(key, added -> new LinkedHashMap<>());
    for (int i = 0; i < values.size(); i++) {
      Write write =
          new Write(txn, values.get(i), i == 0 ? null : values.get(i - 1), i == values.size() - 1);
      if (txn.failed()) {
        writes.putIfAbsent(write.value, write);
      } else {
        Write other = writes.put(write.value, write);
        if ((other != null && !other.txn.failed()) || isInitial(write.value)) {
          ambiguous.add(key);
        }
      }
    }
  }

  private boolean isInitial(String value) {
    return !model.lists() && value.equals(model.initial());
  }

  /** Returns the keys with a value that does not identify its writer, as inference requires. */
  Set<String> ambiguousKeys() {
    return Set.copyOf(ambiguous);
  }

  /** Reports the values read from ambiguous keys that have no writer, or only aborted ones. */
  void checkAmbiguousReads(Txn reader) {
    for (MicroOp step : reader.steps()) {
      if (step.isRead() && ambiguous.contains(step.key())) {
        step.values().stream()
            .filter(value -> !isInitial(value))
            .forEach(value -> observe(reader, step.key(), value));
      }
    }
  }

  /** Returns the write of a value that was read, or reports an anomaly and returns null. */
  @Nullable Write observe(Txn reader, String key, String value) {
    Write write = byKey.getOrDefault(key, Map.of()).get(value);
    if (write == null) {
      anomalies.add(
          "garbage-read",
          List.of(reader),
          read(reader, key, value) + ", which no transaction wrote");
      return null;
    } else if (write.txn.failed()) {
      anomalies.add(
          "G1a",
          List.of(write.txn, reader),
          read(reader, key, value) + ", but its writer " + write.txn.name() + " aborted");
      return null;
    }
    committed.set(write.txn.id());
    return write;
  }

  /** Returns true if a transaction may start from this write, and otherwise reports an anomaly. */
  boolean checkVisible(Txn reader, String key, Write write) {
    if (write.txn.id() == reader.id()) {
      anomalies.add(
          "internal", List.of(reader), read(reader, key, write.value) + " before writing it");
      return false;
    } else if (!write.last) {
      anomalies.add(
          "G1b",
          List.of(write.txn, reader),
          read(reader, key, write.value) + ", an intermediate write of " + write.txn.name());
    }
    return write.last;
  }

  private static String read(Txn reader, String key, String value) {
    return reader.name() + " read " + value + " from key " + key;
  }

  /** Returns true if the transaction committed. Valid once all reads have been observed. */
  boolean isCommitted(Txn txn) {
    return committed.get(txn.id());
  }

  /** Returns each committed transaction's final write of a key, in invocation order. */
  List<Write> installed(String key) {
    return byKey.getOrDefault(key, Map.of()).values().stream()
        .filter(write -> write.last && isCommitted(write.txn))
        .sorted(Comparator.comparingInt(write -> write.txn.id()))
        .toList();
  }
}
