package io.capstan.server.core.crdt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.CrdtEntry;
import io.capstan.log.v1.CrdtState;
import io.capstan.log.v1.Tally;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** The merge of CRDT states, checked with random histories of three replicas. */
class CrdtRowsTest {
  private static final int SEEDS = 300;
  private static final int STEPS = 60;

  /** Replicas that receive updates and each other's states in any order, and more than once. */
  private static final class History {
    final RandomGenerator random;
    final CrdtState[] replicas = new CrdtState[3];
    final List<CrdtState> messages = new ArrayList<>();
    long millis = 1;

    History(long seed) {
      random = Randoms.seeded(seed);
      Arrays.fill(replicas, CrdtState.getDefaultInstance());
    }

    CrdtState any() {
      return replicas[random.nextInt(replicas.length)];
    }

    void send(CrdtState state) {
      messages.add(state);
      deliver(state);
    }

    private void deliver(CrdtState state) {
      int to = random.nextInt(replicas.length);
      replicas[to] = CrdtRows.merge(replicas[to], state);
    }

    CrdtState all() {
      return Arrays.stream(replicas).reduce(CrdtRows::merge).orElseThrow();
    }

    void run(Runnable update, UnaryOperator<CrdtState> fold) {
      for (int step = 0; step < STEPS; step++, millis++) {
        switch (step == 0 ? 0 : random.nextInt(8)) {
          case 0, 1, 2, 3 -> update.run();
          case 4 -> send(any());
          case 5 -> send(fold.apply(all()));
          default -> deliver(messages.get(random.nextInt(messages.size())));
        }
      }
    }

    /** Returns the merge of all replicas, which must not depend on the order. */
    CrdtState converged() {
      Row[] rows = Arrays.stream(replicas).map(CrdtRows::encode).toArray(Row[]::new);
      Row one = CrdtRows.merge(CrdtRows.merge(rows[0], rows[1]), rows[2]);
      Row other = CrdtRows.merge(rows[0], CrdtRows.merge(rows[2], rows[1]));
      assertEquals(CrdtRows.merge(rows[0], rows[1]), CrdtRows.merge(rows[1], rows[0]));
      assertEquals(CrdtRows.decode(one).getEntriesList(), CrdtRows.decode(other).getEntriesList());
      assertEquals(CrdtRows.decode(one).getCounter(), CrdtRows.decode(other).getCounter());
      Row both = CrdtRows.merge(one, other);
      for (Row row : rows) {
        assertEquals(both, CrdtRows.merge(both, row));
      }
      return CrdtRows.decode(both);
    }
  }

  @Test
  void exactlyTheEntriesThatNobodyRemovedRemain() {
    for (int seed = 0; seed < SEEDS; seed++) {
      History history = new History(seed);
      long[] lastIds = {1000, 2000, 3000};
      Set<Long> expected = new TreeSet<>();
      history.run(
          () -> {
            List<Long> seen =
                history.any().getEntriesList().stream()
                    .map(CrdtEntry::getId)
                    .filter(id -> history.random.nextBoolean())
                    .toList();
            seen.forEach(expected::remove);
            if (history.random.nextInt(4) == 0) {
              history.send(Entries.removal(seen, history.millis));
            } else {
              long id = lastIds[history.random.nextInt(lastIds.length)] += 3;
              expected.add(id);
              history.send(Entries.addition(entry(id, history.millis), seen));
            }
          },
          all ->
              Entries.folded(
                  all,
                  Math.max(all.getHorizonMillis(), history.millis - history.random.nextInt(10))));
      assertEquals(
          List.copyOf(expected),
          history.converged().getEntriesList().stream().map(CrdtEntry::getId).toList(),
          "seed " + seed);
    }
  }

  private static CrdtEntry entry(long id, long millis) {
    Stamp stamp = new Stamp(HybridTime.ofMillis(millis), 0, 0, id);
    return CrdtEntry.newBuilder()
        .setId(id)
        .setSpan(3)
        .setVersion(ByteString.copyFrom(stamp.toBytes()))
        .build();
  }

  @Test
  void exactlyTheAdditionsThatNoDeletionObservedCount() {
    for (int seed = 0; seed < SEEDS; seed++) {
      History history = new History(seed);
      Tally.Writer.Builder[] writers = {Tally.Writer.newBuilder(), Tally.Writer.newBuilder()};
      long[] expected = {0}; // each addition is one bit
      history.run(
          () -> {
            if (history.random.nextInt(5) == 0) {
              CrdtState seen = history.any();
              expected[0] &= ~Counters.share(seen).longValueExact();
              history.send(Counters.deletion(Counters.observed(seen, List.of(), history.millis)));
              return;
            }
            Tally.Writer.Builder writer = writers[history.random.nextInt(writers.length)];
            if (writer.getLeaseUntilMillis() <= history.millis) {
              writer.clear().setId(history.millis);
            }
            long bit = 1L << history.millis;
            expected[0] |= bit;
            writer
                .setSequence(history.millis)
                .setTotal(writer.getTotal() + bit)
                .setLeaseUntilMillis(history.millis + 5);
            history.send(Counters.contribution(writer.build(), history.millis));
          },
          all -> Counters.folded(all, List.of(), history.millis));
      assertEquals(
          BigInteger.valueOf(expected[0]), Counters.share(history.converged()), "seed " + seed);
    }
  }

  @Test
  void theIdsOfOneWriterFormOneRange() {
    CrdtState state = Entries.addition(entry(3, 1), List.of());
    for (long id = 6; id < 3000; id += 3) {
      state = CrdtRows.merge(state, Entries.addition(entry(id, id), List.of(id - 3)));
    }
    assertEquals(1, state.getEntriesCount());
    assertEquals(1, state.getRemovedCount());
  }

  @Test
  void rangesAtTheEndsOfTheIdSpaceStayApart() {
    CrdtState state = Entries.removal(List.of(Long.MAX_VALUE, Long.MIN_VALUE, Long.MIN_VALUE), 1);
    assertEquals(2, state.getRemovedCount());
    assertFalse(Entries.isRemoved(state, 0));
  }

  @Test
  void replicasThatExpireAnEntryAtDifferentTimesAgree() {
    CrdtState state =
        Entries.addition(entry(3, 1).toBuilder().setExpiresAtMillis(10).build(), List.of());
    CrdtState early = CrdtRows.merge(state, Entries.expiration(state, 20));
    assertEquals(early, CrdtRows.merge(state, Entries.expiration(state, 30)));
    assertEquals(0, early.getEntriesCount());
    assertEquals(1, early.getUpdatedMillis());
  }
}
