package io.capstan.jepsen.checker.transaction;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Dependency inference for registers with unique values. Reads reveal only part of the version
 * order: the initial value is first, and a write follows the value that its transaction read.
 * {@link VersionOrderSearch} decides the rest. Not thread-safe.
 */
final class RegisterDependencies {
  /** A committed value of a key, and the other transactions that read it. */
  record Version(String key, Writes.Write write, List<Txn> readers) {
    /** Returns the first event at which the value is known to have been written. */
    int knownAt() {
      return readers.stream().mapToInt(Txn::finish).reduce(write.txn().finish(), Math::min);
    }
  }

  private final DependencyGraph graph;
  private final Writes writes;
  private final Anomalies anomalies;
  private final String initial;

  /** The readers by key and value. */
  private final Map<String, Map<String, List<Txn>>> readers = new LinkedHashMap<>();

  RegisterDependencies(DependencyGraph graph, Writes writes, Anomalies anomalies, String initial) {
    this.graph = graph;
    this.writes = writes;
    this.anomalies = anomalies;
    this.initial = initial;
  }

  /** Adds the dependencies to the graph, and returns the versions of all keys that were read. */
  List<Version> infer(boolean realTime) {
    graph.txns().forEach(txn -> txn.stepsByKey().forEach((key, steps) -> collect(txn, key, steps)));
    List<Version> all = new ArrayList<>();
    readers.forEach((key, byValue) -> {
      List<Writes.Write> installed = writes.installed(key);
      graph.readersBeforeWriters(key, byValue.getOrDefault(initial, List.of()), initial, installed);
      List<Version> versions =
          installed.stream()
              .map(write -> new Version(key, write, byValue.getOrDefault(write.value(), List.of())))
              .toList();
      orderUpdates(versions);
      if (realTime) {
        orderByTime(versions);
      }
      all.addAll(versions);
    });
    return all;
  }

  private void collect(Txn txn, String key, List<MicroOp> steps) {
    if (steps.get(0).isRead()) {
      addRead(txn, key, steps.get(0).value());
    }
    for (int i = 1; i < steps.size(); i++) {
      String expected = steps.get(i - 1).value();
      if (steps.get(i).isRead() && !steps.get(i).value().equals(expected)) {
        anomalies.add(
            "internal",
            List.of(txn),
            "%s read %s from key %s, but its own previous step left %s"
                .formatted(txn.name(), steps.get(i).value(), key, expected));
      }
    }
  }

  private void addRead(Txn txn, String key, String value) {
    if (!value.equals(initial)) {
      Writes.Write source = writes.observe(txn, key, value);
      if (source == null || !writes.checkVisible(txn, key, source)) {
        return;
      }
      graph.writeRead(key, source, txn);
    }
    readers
        .computeIfAbsent(key, added -> new HashMap<>())
        .computeIfAbsent(value, added -> new ArrayList<>())
        .add(txn);
  }

  private void orderUpdates(List<Version> versions) {
    Map<Integer, Writes.Write> byWriter = new HashMap<>();
    versions.forEach(version -> byWriter.put(version.write.txn().id(), version.write));
    for (Version version : versions) {
      List<Writes.Write> updates =
          version.readers.stream()
              .flatMap(reader -> Stream.ofNullable(byWriter.get(reader.id())))
              .toList();
      graph.readersBeforeWriters(version.key, version.readers, version.write.value(), updates);
    }
  }

  /**
   * Orders each version before the earliest known of those whose writers began after it was known.
   */
  private void orderByTime(List<Version> versions) {
    TreeMap<Integer, Writes.Write> earliestByStart = new TreeMap<>();
    long earliest = Long.MAX_VALUE;
    for (int i = versions.size() - 1; i >= 0; i--) {
      Version version = versions.get(i);
      if (version.knownAt() < earliest) {
        earliest = version.knownAt();
        earliestByStart.put(version.write.txn().start(), version.write);
      }
    }
    for (Version version : versions) {
      Map.Entry<Integer, Writes.Write> next = earliestByStart.higherEntry(version.knownAt());
      if (next != null && next.getValue().txn().id() != version.write.txn().id()) {
        graph.writeWrite(version.key, version.write, next.getValue(), true);
        version.readers.forEach(reader ->
            graph.readWrite(version.key, reader, version.write.value(), next.getValue(), true));
      }
    }
  }
}
