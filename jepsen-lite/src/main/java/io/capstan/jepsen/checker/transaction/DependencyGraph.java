package io.capstan.jepsen.checker.transaction;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The serialization graph. Its first nodes are the transactions. The others are junctions, which
 * connect m transactions to n others with m + n edges, and so keep the size linear. Not
 * thread-safe.
 */
final class DependencyGraph {
  private final List<Txn> txns;
  private final List<List<Edge>> outgoing = new ArrayList<>();

  DependencyGraph(List<Txn> txns) {
    this.txns = txns;
    txns.forEach(txn -> addNode());
  }

  List<Txn> txns() {
    return txns;
  }

  int size() {
    return outgoing.size();
  }

  boolean isJunction(int node) {
    return node >= txns.size();
  }

  List<Edge> from(int node) {
    return outgoing.get(node);
  }

  Stream<Edge> edges() {
    return outgoing.stream().flatMap(List::stream);
  }

  void writeWrite(String key, Writes.Write first, Writes.Write second, boolean timed) {
    add(
        new Edge(
            first.txn().id(),
            second.txn().id(),
            Edge.Kind.WW,
            key,
            first.value(),
            second.value(),
            timed));
  }

  void writeRead(String key, Writes.Write write, Txn reader) {
    add(
        new Edge(
            write.txn().id(), reader.id(), Edge.Kind.WR, key, write.value(), write.value(), false));
  }

  void readWrite(String key, Txn reader, String seen, Writes.Write missed, boolean timed) {
    add(new Edge(reader.id(), missed.txn().id(), Edge.Kind.RW, key, seen, missed.value(), timed));
  }

  /** Orders each reader of a version before all later writers other than itself. */
  void readersBeforeWriters(String key, List<Txn> readers, String seen, List<Writes.Write> later) {
    if (readers.isEmpty() || later.isEmpty()) {
      return;
    }
    int junction = addNode();
    Map<Integer, Writes.Write> byWriter = new HashMap<>();
    for (Writes.Write write : later) {
      byWriter.put(write.txn().id(), write);
      link(junction, write.txn().id(), write.value());
    }
    Writes.Write update = null;
    for (Txn reader : readers) {
      if (!byWriter.containsKey(reader.id())) {
        add(new Edge(reader.id(), junction, Edge.Kind.RW, key, seen, "", false));
      } else if (update == null) {
        // The junction would lead this reader back to itself.
        update = byWriter.get(reader.id());
        later.forEach(write -> readWrite(key, reader, seen, write, false));
      } else {
        // A lost update: one edge closes the cycle.
        readWrite(key, reader, seen, update, false);
      }
    }
  }

  /** Adds the real-time order as a chain of junctions, one for each completion. */
  void addRealTime() {
    TreeMap<Integer, Integer> junctions = new TreeMap<>();
    for (Txn txn : txns) {
      if (txn.operation().acknowledged()) {
        int junction = junctions.computeIfAbsent(txn.finish(), event -> addNode());
        add(new Edge(txn.id(), junction, Edge.Kind.REALTIME, "", "", "", true));
      }
    }
    junctions.forEach((event, junction) -> linkFrom(junctions.lowerEntry(event), junction));
    txns.forEach(txn -> linkFrom(junctions.lowerEntry(txn.start()), txn.id()));
  }

  private void linkFrom(Map.@Nullable Entry<Integer, Integer> completion, int to) {
    if (completion != null) {
      link(completion.getValue(), to, "");
    }
  }

  private void link(int junction, int to, String value) {
    add(new Edge(junction, to, Edge.Kind.LINK, "", "", value, false));
  }

  private int addNode() {
    outgoing.add(new ArrayList<>(2));
    return outgoing.size() - 1;
  }

  private void add(Edge edge) {
    if (edge.from() != edge.to()) {
      from(edge.from()).add(edge);
    }
  }
}
