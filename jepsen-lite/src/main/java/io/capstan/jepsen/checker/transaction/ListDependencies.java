package io.capstan.jepsen.checker.transaction;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Dependency inference for lists with unique elements. The longest read of a key gives its version
 * order, and appends that nobody read follow it in any order. The inference is complete: if no
 * anomaly is reported, every topological order of the graph explains all reads. Not thread-safe.
 */
final class ListDependencies {
  /** A list that was read. The first {@code external} elements precede the reader's own appends. */
  private record Read(Txn txn, List<String> list, int external) {
    List<String> snapshot() {
      return list.subList(0, external);
    }
  }

  private final DependencyGraph graph;
  private final Writes writes;
  private final Anomalies anomalies;
  private final Map<String, List<Read>> reads = new LinkedHashMap<>();

  ListDependencies(DependencyGraph graph, Writes writes, Anomalies anomalies) {
    this.graph = graph;
    this.writes = writes;
    this.anomalies = anomalies;
  }

  /** Adds the dependencies to the graph, and reports the anomalies that are not cycles. */
  void infer() {
    graph.txns().forEach(txn -> txn.stepsByKey().forEach((key, steps) -> collect(txn, key, steps)));
    Map<String, List<Writes.Write>> orders = new LinkedHashMap<>();
    reads.forEach(
        (key, ofKey) -> versionOrder(key, ofKey).ifPresent(order -> orders.put(key, order)));
    orders.forEach(this::addEdges);
  }

  /** Checks a transaction's reads of a key against its earlier steps, and keeps the last read. */
  private void collect(Txn txn, String key, List<MicroOp> steps) {
    List<String> own = new ArrayList<>();
    Read last = null;
    for (MicroOp step : steps) {
      if (!step.isRead()) {
        own.add(step.value());
        continue;
      }
      Read read = new Read(txn, step.values(), Math.max(0, step.values().size() - own.size()));
      if (!read.list.subList(read.external, read.list.size()).equals(own)
          || (last != null && !last.snapshot().equals(read.snapshot()))) {
        anomalies.add(
            "internal",
            List.of(txn),
            "%s read %s from key %s, which contradicts its own earlier steps"
                .formatted(txn.name(), MicroOp.brief(read.list), key));
        return;
      }
      last = read;
    }
    if (last != null) {
      reads.computeIfAbsent(key, added -> new ArrayList<>()).add(last);
    }
  }

  /** Returns the appends that were read, in order, or empty if the reads show an anomaly. */
  private Optional<List<Writes.Write>> versionOrder(String key, List<Read> ofKey) {
    Read longest = Collections.max(ofKey, Comparator.comparingInt(read -> read.list.size()));
    Optional<List<Writes.Write>> order = appends(key, longest);
    boolean compatible = true;
    for (Read read : ofKey) {
      if (!longest.list.subList(0, read.list.size()).equals(read.list)) {
        compatible = false;
        if (appends(key, read).isPresent() && order.isPresent()) {
          reportFork(key, read, longest);
        }
      }
    }
    return compatible ? order : Optional.empty();
  }

  private void reportFork(String key, Read one, Read other) {
    int at = Arrays.mismatch(one.list.toArray(), other.list.toArray());
    anomalies.add(
        "incompatible-order",
        List.of(one.txn, other.txn),
        "element %d of key %s is %s for %s, but %s for %s"
            .formatted(
                at + 1,
                key,
                one.list.get(at),
                one.txn.name(),
                other.list.get(at),
                other.txn.name()));
  }

  private Optional<List<Writes.Write>> appends(String key, Read read) {
    Map<String, Writes.Write> seen = new LinkedHashMap<>();
    for (String element : read.list) {
      Writes.Write write = writes.observe(read.txn, key, element);
      if (write == null) {
        return Optional.empty();
      } else if (seen.put(element, write) != null) {
        anomalies.add(
            "duplicate-elements",
            List.of(write.txn(), read.txn),
            "%s read %s twice in key %s".formatted(read.txn.name(), element, key));
        return Optional.empty();
      } else if (write.previous() != null && !seen.containsKey(write.previous())) {
        anomalies.add(
            "incompatible-order",
            List.of(write.txn(), read.txn),
            "%s appended %s and then %s to key %s, but %s did not read them in that order"
                .formatted(write.txn().name(), write.previous(), element, key, read.txn.name()));
        return Optional.empty();
      }
    }
    return Optional.of(List.copyOf(seen.values()));
  }

  private void addEdges(String key, List<Writes.Write> order) {
    for (int i = 1; i < order.size(); i++) {
      graph.writeWrite(key, order.get(i - 1), order.get(i), false);
    }
    List<Txn> sawAll = new ArrayList<>();
    for (Read read : reads.getOrDefault(key, List.of())) {
      if (read.external > 0) {
        Writes.Write source = order.get(read.external - 1);
        if (!writes.checkVisible(read.txn, key, source)) {
          continue;
        }
        graph.writeRead(key, source, read.txn);
      }
      if (read.external < order.size()) {
        graph.readWrite(
            key, read.txn, MicroOp.brief(read.snapshot()), order.get(read.external), false);
      } else {
        sawAll.add(read.txn);
      }
    }
    addUnreadAppends(key, order, sawAll);
  }

  private void addUnreadAppends(String key, List<Writes.Write> order, List<Txn> sawAll) {
    List<String> elements = order.stream().map(Writes.Write::value).toList();
    Set<String> read = new HashSet<>(elements);
    List<Writes.Write> unread =
        writes.installed(key).stream().filter(write -> !read.contains(write.value())).toList();
    if (!order.isEmpty()) {
      unread.forEach(write -> graph.writeWrite(key, order.get(order.size() - 1), write, false));
    }
    graph.readersBeforeWriters(key, sawAll, MicroOp.brief(elements), unread);
  }
}
