package io.capstan.server.eventual.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Stamper;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.feed.ConflictJournal;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.replica.MergedBatch.Source;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.v1.Conflict;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three replicas, each with a writer, under repeated partitions. Each write is acknowledged by the
 * writer's own replica, and reaches the others immediately, or late and out of order. Finally, the
 * journals are compared with the versions that the writers had seen.
 */
class ConflictsOfReplicasTest {
  private static final int KEYSPACE = 2;
  private static final int KEYS = 4;
  private static final int STEPS = 600;
  private static final int CLOCKS_DIFFER_MILLIS = 20;
  private static final int MANY = 100_000;

  private final Set<Stamp> values = new TreeSet<>();
  private final Set<Stamp> seenByWriters = new HashSet<>();

  private record Sent(ReplicaKey key, Row row) {
    Task task() {
      return new Task(
          new DiskKey(key.toBytes()),
          row,
          null,
          Source.WRITE,
          Duration.ZERO,
          new CompletableFuture<>());
    }
  }

  private static final class Node {
    final MemoryRowStore store = new MemoryRowStore();
    final List<Sent> missed = new ArrayList<>();
    final Map<ReplicaKey, Stamp> seen = new HashMap<>();
    final int conflictsMax;
    final Stamper stamper;
    final int clockAhead;
    ConflictJournal journal;
    long evicted;

    Node(int conflictsMax, RandomGenerator random) {
      this.conflictsMax = conflictsMax;
      this.stamper = new Stamper(random);
      this.clockAhead = random.nextInt(CLOCKS_DIFFER_MILLIS);
      this.journal = new ConflictJournal(store, keyspace -> conflictsMax);
    }

    void take(List<Sent> writes) {
      TestWriters.writeBatch(store, journal, writes.stream().map(Sent::task).toList());
    }

    void takeMissed(RandomGenerator random) {
      List<Sent> shuffled = new ArrayList<>();
      missed.forEach(write -> shuffled.add(random.nextInt(shuffled.size() + 1), write));
      missed.clear();
      take(shuffled);
    }

    void restart() {
      evicted += journal.evicted();
      journal = new ConflictJournal(store, keyspace -> conflictsMax);
    }

    Optional<Row> row(ReplicaKey key) {
      return new SliceRows(store).get(key);
    }

    void read(ReplicaKey key) {
      row(key)
          .map(LastWriteWins::stamp)
          .ifPresent(version -> {
            seen.put(key, version);
            stamper.seen(version);
          });
    }

    /** Returns the versions of the journaled values, without tombstones. */
    Set<Stamp> lost() {
      Set<Stamp> lost = new TreeSet<>();
      ConflictPages pages = new ConflictPages(store, new SliceRows(store));
      ByteString start = ByteString.EMPTY;
      do {
        var page = pages.page(KEYSPACE, ListConflictsRequest.newBuilder().setStart(start).build());
        for (Conflict conflict : page.getConflictsList()) {
          if (!conflict.getLost().getDeleted()) {
            lost.add((Stamp) Version.parse(conflict.getLost().getVersion().toByteArray()));
          }
        }
        start = page.getNext();
      } while (!start.isEmpty());
      return lost;
    }
  }

  private static ReplicaKey key(int number) {
    ByteString key = ByteString.copyFromUtf8("k" + number);
    return new ReplicaKey(KEYSPACE, Token.sliceOf(key.toByteArray()), key);
  }

  private static List<Node> nodes(int conflictsMax, RandomGenerator random) {
    return List.of(
        new Node(conflictsMax, random),
        new Node(conflictsMax, random),
        new Node(conflictsMax, random));
  }

  private void run(List<Node> nodes, RandomGenerator random, boolean restarts) {
    int cut = -1;
    for (int step = 0; step < STEPS; step++) {
      int at = random.nextInt(nodes.size());
      Node node = nodes.get(at);
      ReplicaKey key = key(random.nextInt(KEYS));
      int what = random.nextInt(20);
      if (what == 0) {
        cut = random.nextInt(nodes.size() + 1) - 1;
      } else if (what == 1 && restarts) {
        node.restart();
      } else if (what <= 3 && at != cut) {
        node.takeMissed(random);
      } else if (what <= 10) {
        node.read(key);
      } else {
        write(nodes, at, cut, new Sent(key, row(node, key, step, random)), random);
      }
    }
  }

  private Row row(Node writer, ReplicaKey key, int step, RandomGenerator random) {
    Stamp version = writer.stamper.next(1000 + step + writer.clockAhead);
    Stamp seen = random.nextInt(4) == 0 ? null : writer.seen.get(key);
    writer.seen.put(key, version);
    if (seen != null) {
      seenByWriters.add(seen);
    }
    if (random.nextInt(8) == 0) {
      return Row.tombstone(version).withSeen(seen);
    }
    values.add(version);
    return Row.of(version, ByteString.copyFromUtf8("v" + step)).withSeen(seen);
  }

  private static void write(
      List<Node> nodes, int from, int cut, Sent write, RandomGenerator random) {
    for (int to = 0; to < nodes.size(); to++) {
      boolean apart = to != from && (to == cut || from == cut);
      if (apart || (to != from && random.nextInt(5) == 0)) {
        nodes.get(to).missed.add(write);
      } else {
        nodes.get(to).take(List.of(write));
      }
    }
  }

  /** Simulates anti-entropy, which transfers the newest rows without their seen versions. */
  private static void compare(List<Node> nodes) {
    for (int i = 0; i < KEYS; i++) {
      ReplicaKey key = key(i);
      for (Node from : nodes) {
        from.row(key)
            .ifPresent(row -> nodes.forEach(node -> node.take(List.of(new Sent(key, row)))));
      }
    }
  }

  /** Returns the versions that are not current and that no later writer had seen. */
  private Set<Stamp> losers(List<Node> nodes) {
    Set<Stamp> losers = new TreeSet<>(values);
    losers.removeAll(seenByWriters);
    for (int i = 0; i < KEYS; i++) {
      Optional<Row> holds = nodes.get(0).row(key(i));
      for (Node node : nodes) {
        assertEquals(holds, node.row(key(i)), "the replicas agree");
      }
      holds.map(LastWriteWins::stamp).ifPresent(losers::remove);
    }
    return losers;
  }

  private static Set<Stamp> journalled(List<Node> nodes) {
    Set<Stamp> all = new TreeSet<>();
    nodes.forEach(node -> all.addAll(node.lost()));
    return all;
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
  void withFullDeliveryEachJournalHasExactlyTheLosingWrites(long seed) {
    RandomGenerator random = Randoms.seeded(seed);
    List<Node> nodes = nodes(MANY, random);
    run(nodes, random, false);
    nodes.forEach(node -> node.takeMissed(random));
    Set<Stamp> losers = losers(nodes);
    assertTrue(losers.size() > 10, "the run has enough conflicts");
    for (Node node : nodes) {
      assertEquals(losers, node.lost());
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
  void everyLosingWriteIsJournaledDespiteMessageLossAndRestarts(long seed) {
    RandomGenerator random = Randoms.seeded(seed);
    List<Node> nodes = nodes(MANY, random);
    run(nodes, random, true);
    nodes.forEach(node -> node.missed.clear());
    compare(nodes);
    Set<Stamp> missing = losers(nodes);
    missing.removeAll(journalled(nodes));
    assertEquals(Set.of(), missing);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
  void aLosingWriteInNoJournalIsCountedAsEvicted(long seed) {
    RandomGenerator random = Randoms.seeded(seed);
    List<Node> nodes = nodes(5, random);
    run(nodes, random, true);
    nodes.forEach(node -> node.missed.clear());
    compare(nodes);
    Set<Stamp> missing = losers(nodes);
    missing.removeAll(journalled(nodes));
    nodes.forEach(Node::restart);
    long evicted = nodes.stream().mapToLong(node -> node.evicted).sum();
    assertTrue(!missing.isEmpty(), "some entries were evicted");
    assertTrue(missing.size() <= evicted, () -> missing.size() + " are missing, not " + evicted);
  }
}
