package io.capstan.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.server.log.LogApplier;
import io.capstan.server.log.LogAppliers;
import io.capstan.server.log.LogPosition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The entries that the replicas of an explored group have applied and acknowledged, checked on each
 * commit.
 *
 * <p>Thread-safe.
 */
final class ExploredLog {
  private record Entry(long term, String payload) {}

  private final Map<Long, Entry> committed = new ConcurrentHashMap<>();
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final List<String> conflicts = new CopyOnWriteArrayList<>();

  /** A replica's state: the payloads that it has applied up to a position. */
  record Snapshot(LogPosition position, List<String> payloads) {
    static final Snapshot EMPTY = new Snapshot(LogPosition.NOTHING, List.of());
  }

  void acknowledge(String payload) {
    acknowledged.add(payload);
  }

  Set<String> acknowledged() {
    return Set.copyOf(acknowledged);
  }

  /** Returns a description of each index at which two replicas have committed different entries. */
  List<String> conflicts() {
    return conflicts;
  }

  /** Returns the term of the entry that was committed at an index, or -1. */
  long termAt(long index) {
    Entry entry = committed.get(index);
    return entry == null ? -1 : entry.term();
  }

  /** The state machine of one node, which survives a restart as a disk would. */
  final class Replica implements LogAppliers, LogApplier {
    private final List<String> payloads = new ArrayList<>();
    private LogPosition position = LogPosition.NOTHING;
    private Optional<Snapshot> received = Optional.empty();

    synchronized Snapshot snapshot() {
      return new Snapshot(position, List.copyOf(payloads));
    }

    synchronized void receive(Snapshot snapshot) {
      received = Optional.of(snapshot);
    }

    @Override
    public LogApplier open(long lineage) {
      return this;
    }

    @Override
    public synchronized Optional<LogPosition> copy(long lineage) {
      return received.map(Snapshot::position);
    }

    @Override
    public synchronized void installSnapshot(long lineage) {
      become(received.orElseThrow());
    }

    @Override
    public synchronized void removeSnapshot(long lineage) {
      received = Optional.empty();
    }

    @Override
    public synchronized void remove(long lineage) {
      received = Optional.empty();
      become(Snapshot.EMPTY);
    }

    private void become(Snapshot snapshot) {
      payloads.clear();
      payloads.addAll(snapshot.payloads());
      position = snapshot.position();
    }

    @Override
    public String name() {
      return "shard 0";
    }

    @Override
    public LogPosition restore() {
      return recorded();
    }

    @Override
    public synchronized LogPosition recorded() {
      return position;
    }

    @Override
    public synchronized Object apply(LogPosition at, ByteBuffer entry) {
      String payload = UTF_8.decode(entry).toString().strip();
      commit(at, payload);
      payloads.add(payload);
      return payload;
    }

    @Override
    public synchronized void advance(LogPosition at) {
      commit(at, "a configuration");
    }

    private void commit(LogPosition at, String payload) {
      Entry entry = new Entry(at.term(), payload);
      Entry other = committed.putIfAbsent(at.index(), entry);
      if (other != null && !other.equals(entry)) {
        conflicts.add("index %d was committed as %s and as %s".formatted(at.index(), other, entry));
      }
      position = at;
    }
  }
}
