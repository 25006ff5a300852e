package io.capstan.server.strong.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.SessionRecord;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Commands;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.core.PutPacks;
import io.capstan.server.core.SessionState;
import io.capstan.server.core.SessionTable;
import io.capstan.server.core.UnknownCommandException;
import io.capstan.server.core.feed.FeedCommands;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.v1.Keyspace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The equivalence of packed and single puts in a shard's log (writes.md R32). */
class PutPacksTest {
  private final MemoryRowStore store = new MemoryRowStore();
  private final Replica replica = new Replica(store);

  @Test
  void consecutivePutsShareOneOutcomeAndOneRecord() {
    long session = replica.openSession();

    WriteOutcome outcome = replica.one(pack(session, 1, 4, 5, 6, 1, 2));

    assertEquals(0, outcome.getPartsCount());
    assertEquals("2", replica.get("k"));
    assertEquals(2, stored(session).getRememberedCount());
    assertEquals(Commands.version(2, 2), new Replica(store).one(put(session, 1, 6)).getVersion());
  }

  @Test
  void aPackThatIsRetriedAfterASnapshotTransferIsAppliedOnce() {
    long session = replica.openSession();
    Command pack = pack(session, 1, 1, 2, 3);
    WriteOutcome first = replica.one(pack);
    replica.one(put(session, 1, 4));
    Replica restored = new Replica(IdempotencyTableTest.snapshot(store));

    WriteOutcome retried = restored.one(pack);

    assertEquals(PutPacks.outcomes(pack, first), PutPacks.outcomes(pack, retried));
    assertEquals("4", restored.get("k"));
  }

  @Test
  void aRunIsKeptUntilItsLastPutIsComplete() {
    long session = replica.openSession();
    replica.one(pack(session, 1, 1, 2, 3));

    assertEquals(Commands.version(2, 2), replica.one(put(session, 3, 3)).getVersion());
    assertEquals(Failure.DUPLICATE_EXPIRED.proto(), replica.one(put(session, 1, 2)).getError());
    replica.one(pack(session, 4, 4, 5));
    assertEquals(1, stored(session).getRememberedCount());
  }

  @Test
  void aPackNeedsFormat3AndAPositionForEachPut() {
    Command full = pack(0, 0, new long[SessionTable.ENTRY_COMMANDS_MAX]);

    assertEquals(3, EntryCodec.encode(Commands.entry(0, full))[0]);
    assertTrue(replica.one(full).getApplied());
    assertThrows(UnknownCommandException.class, () -> replica.apply(full, put(0, 0, 0)));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void packedAndSinglePutsHaveTheSameOutcomesAndStoredState(long seed) {
    RandomGenerator random = Randoms.seeded(seed);
    MemoryRowStore packedStore = new MemoryRowStore();
    Replica packed = new Replica(packedStore);
    RandomPacks packs = new RandomPacks(random);
    Set<Boolean> hadParts = new HashSet<>();
    for (ShardEntry others : RandomLog.of(seed, 150)) {
      ShardEntry.Builder singly = others.toBuilder().setRepeatsExpiry(true);
      ShardEntry.Builder together = singly.clone();
      packs.addTo(singly, together);
      packed = random.nextInt(10) == 0 ? new Replica(packedStore) : packed;

      Iterator<WriteOutcome> outcomes = packed.apply(together.build()).iterator();
      List<WriteOutcome> each = new ArrayList<>();
      for (Command command : together.getCommandsList()) {
        WriteOutcome outcome = outcomes.next();
        each.addAll(PutPacks.outcomes(command, outcome));
        if (command.hasPuts() && command.getSession() != 0) {
          hadParts.add(outcome.getPartsCount() > 0);
        }
      }
      assertEquals(replica.apply(singly.build()), each);
      assertEquals(contents(store), contents(packedStore));
    }
    assertEquals(Set.of(true, false), hadParts);
  }

  /** A generator of packs in the sessions and keyspaces of an entry's other commands. */
  private static final class RandomPacks {
    private final RandomGenerator random;
    private final Map<Long, Long> highest = new HashMap<>();

    RandomPacks(RandomGenerator random) {
      this.random = random;
    }

    void addTo(ShardEntry.Builder singly, ShardEntry.Builder together) {
      for (Command other : List.copyOf(singly.getCommandsList())) {
        if (other.hasWrite() && random.nextBoolean()) {
          List<Command> puts = putsLike(other);
          Command next =
              random.nextInt(10) == 0
                  ? feed(other.getKeyspaceIncarnation())
                  : puts.get(random.nextInt(puts.size()));
          singly.addAllCommands(puts).addCommands(next);
          together.addCommands(Commands.pack(puts)).addCommands(next);
        }
      }
    }

    private List<Command> putsLike(Command other) {
      long ttlMillis = random.nextInt(3) * 700L;
      return random
          .ints(random.nextInt(1, 8), 0, 8)
          .mapToObj(key ->
              other.toBuilder()
                  .setSequence(sequence(other))
                  .setWrite(
                      Commands.withTtl(Commands.put("k" + key, "" + random.nextInt()), ttlMillis))
                  .build())
          .toList();
    }

    private long sequence(Command other) {
      long next = highest.merge(other.getSession(), 1L, Long::sum);
      return switch (random.nextInt(30)) {
        case 0 -> random.nextLong(next);
        case 1, 2 -> next + random.nextInt(-3, 4);
        case 3 -> other.getFirstIncomplete() + Limits.SESSION_WINDOW - random.nextInt(2);
        default -> next;
      };
    }

    private static Command feed(int incarnation) {
      Keyspace.Builder keyspace = Keyspace.newBuilder().setIncarnation(incarnation);
      keyspace
          .getFeedBuilder()
          .setVersion(1)
          .setId(1)
          .setRetentionMillis(60_000)
          .setMaxBytes(1 << 20);
      return FeedCommands.configure(keyspace.build());
    }
  }

  /** Returns everything that is stored, with the runs of sessions expanded. */
  private static Map<RowKey, Object> contents(RowStore store) {
    Map<RowKey, Object> contents = new HashMap<>();
    try (RowStore.View view = store.snapshot()) {
      for (var entry :
          view.entries(new byte[0], new byte[] {-1}, new RowStore.PageLimit(1000, 1 << 20))) {
        contents.put(
            RowKey.parse(entry.key()),
            RowKey.Kind.SESSION.isKindOf(entry.key())
                ? SessionState.withoutRuns(
                    RecordCodec.decode(entry.key(), entry.value(), SessionRecord.parser()))
                : ByteString.copyFrom(entry.value()));
      }
    }
    return contents;
  }

  private SessionRecord stored(long session) {
    byte[] key = Replica.KEYS.session(session).toBytes();
    return RecordCodec.decode(key, Objects.requireNonNull(store.get(key)), SessionRecord.parser());
  }

  private static Command pack(long session, long firstIncomplete, long... sequences) {
    return Commands.pack(
        Arrays.stream(sequences)
            .mapToObj(sequence -> put(session, firstIncomplete, sequence))
            .toList());
  }

  private static Command put(long session, long firstIncomplete, long sequence) {
    return Commands.by(
        session,
        sequence,
        firstIncomplete,
        Commands.in(Replica.KEYSPACE, Commands.put("k", "" + sequence)));
  }
}
