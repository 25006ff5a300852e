package io.capstan.server.strong.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.ResetTime;
import io.capstan.log.v1.ShardChange;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.Commands;
import io.capstan.server.core.PutPacks;
import io.capstan.server.core.Row;
import io.capstan.server.core.SessionTable;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import io.capstan.v1.SliceRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The state that follows migrating slices, and the state that stays. */
class MigratedStateTest {
  private static final int KEYSPACE = MemoryCluster.KEYSPACE;
  private static final SliceRange LOWER = SliceRanges.between(0, 128);
  private static final SliceRange UPPER = SliceRanges.between(128, 256);
  private static final String STAYS = keyIn(LOWER, "k");
  private static final String MOVES = keyIn(UPPER, "k");

  private final MemoryCluster cluster = new MemoryCluster(1);

  @Test
  void aSplitOntoLostNodesCanBeCanceled() {
    cluster.unavailable.add(1);
    assertThrows(CapstanException.class, () -> cluster.migrate(0, 1, UPPER));

    cluster.propose(ShardChange.newBuilder().setCancel(true).build());
    cluster.drive();

    assertTrue(cluster.latest().isRetired(1));
    assertTrue(write(0, Commands.put(MOVES, "v")).getApplied());
  }

  @Test
  void rowsThatChangeDuringALongCopyArriveInTheirFinalState() {
    Map<String, String> expected = new HashMap<>();
    Consumer<Integer> put =
        i -> {
          String value = expected.getOrDefault("k" + i, "") + "v";
          if (write(cluster.ownerOf("k" + i), Commands.put("k" + i, value)).getApplied()) {
            expected.put("k" + i, value);
          }
        };
    IntStream.range(0, 7000).boxed().forEach(put);
    Random random = new Random(1);
    cluster.betweenSteps = () -> random.ints(50, 0, 8000).boxed().forEach(put);

    cluster.migrate(0, 1, UPPER);

    expected.forEach((key, value) -> {
      assertEquals(value, row(cluster.ownerOf(key), key).payload().toStringUtf8());
      assertNull(cluster.stored(1 - cluster.ownerOf(key), KEYSPACE, key));
    });
  }

  @Test
  void aRowExpiresAtTheSameWallTimeAlthoughShardTimesDiffer() {
    cluster.clocks.put(0, 90_000L);
    write(0, Commands.put(STAYS, "v"));
    cluster.clocks.put(0, 1000L);
    cluster.apply(0, Command.newBuilder().setResetTime(ResetTime.getDefaultInstance()).build());
    write(0, Commands.withTtl(Commands.put(MOVES, "v"), 500));

    cluster.migrate(0, 1, UPPER);

    assertEquals(1500, row(1, MOVES).expiryMillis());
    cluster.clocks.put(1, 1500L);
    assertFalse(write(1, Commands.delete(MOVES)).getExisted());
  }

  @Test
  void shardTimeDoesNotGoBackward() {
    cluster.clocks.put(0, 5000L);
    cluster.migrate(0, 1, UPPER);

    write(1, Commands.withTtl(Commands.put(MOVES, "v"), 1));

    assertEquals(5001, row(1, MOVES).expiryMillis());
  }

  @Test
  void aSessionThatTheSourceHasForgottenIsExpiredForItsSlicesOnly() {
    long session = cluster.apply(0, Commands.openSession()).getNumber();
    cluster.migrate(0, 1, UPPER);
    Command increment = increment(session, 1, MOVES);
    assertEquals(1, cluster.apply(1, asGuest(increment)).getNumber());
    cluster.clocks.putAll(Map.of(0, 1000L, 1, SessionTable.IDLE_MILLIS_MAX + 1));
    cluster.apply(0, increment(session, 2, STAYS));

    cluster.migrate(1, 0, UPPER);

    assertEquals(Failure.SESSION_EXPIRED.proto(), cluster.apply(0, increment).getError());
    assertEquals(2, cluster.apply(0, increment(session, 3, STAYS)).getNumber());
  }

  @Test
  void anOutcomeReplacesTheFenceOfAnotherShard() {
    long session = cluster.apply(0, Commands.openSession()).getNumber();
    cluster.migrate(0, 1, UPPER);
    WriteOutcome first = cluster.apply(1, asGuest(increment(session, 1, MOVES)));
    Command lookup = Commands.findOutcome(session, 1, 1).toBuilder().setSlices(LOWER).build();
    assertEquals(Failure.FENCED.proto(), cluster.apply(0, lookup).getError());

    cluster.migrate(1, 0, UPPER);

    assertEquals(first, cluster.apply(0, increment(session, 1, MOVES)));
  }

  @Test
  void aSessionWithManyOutcomesArrivesWhole() {
    long session = cluster.apply(0, Commands.openSession()).getNumber();
    IntStream.rangeClosed(1, 100).forEach(i -> cluster.apply(0, increment(session, i, MOVES)));

    cluster.migrate(0, 1, UPPER);

    for (int i = 1; i <= 101; i++) {
      assertEquals(i, cluster.apply(1, asGuest(increment(session, i, MOVES))).getNumber());
    }
  }

  @Test
  void packedPutsKeepTheirVersionsThroughASplitAndAMerge() {
    long session = cluster.apply(0, Commands.openSession()).getNumber();
    List<Command> puts =
        IntStream.rangeClosed(1, 100)
            .mapToObj(i ->
                Commands.by(
                    session,
                    i,
                    1,
                    Commands.in(KEYSPACE, Commands.put(i % 2 == 0 ? MOVES : STAYS, "v" + i))))
            .toList();
    Command pack = Commands.pack(puts);
    List<WriteOutcome> first = PutPacks.outcomes(pack, cluster.apply(0, pack));

    cluster.migrate(0, 1, UPPER);
    List<WriteOutcome> retries = List.of(cluster.apply(0, pack), cluster.apply(1, asGuest(pack)));
    for (int i = 0; i < puts.size(); i++) {
      assertEquals(first.get(i), retries.get(i % 2).getParts(i));
      assertEquals(Failure.UNAVAILABLE.proto(), retries.get(1 - i % 2).getParts(i).getError());
    }

    cluster.migrate(1, 0, UPPER);
    assertEquals(first, cluster.apply(0, pack).getPartsList());
  }

  @Test
  void aPackIsAppliedOnlyInTheSlicesThatItsSessionCovers() {
    cluster.migrate(0, 1, UPPER);
    long session = cluster.apply(0, Commands.openSession()).getNumber();
    cluster.migrate(1, 0, UPPER);

    WriteOutcome outcome =
        cluster.apply(
            0,
            Commands.pack(
                List.of(
                    Commands.by(session, 1, 1, Commands.in(KEYSPACE, Commands.put(STAYS, "v"))),
                    Commands.by(session, 2, 1, Commands.in(KEYSPACE, Commands.put(MOVES, "v"))))));

    assertTrue(outcome.getParts(0).getApplied());
    assertEquals(Failure.SESSION_EXPIRED.proto(), outcome.getParts(1).getError());
  }

  @Test
  void pinnedRowsStayAndTaggedRowsFollowTheirTag() {
    int pinned = create(CreateKeyspaceRequest.newBuilder().setName("pinned").setPinned(true));
    int tagged = create(CreateKeyspaceRequest.newBuilder().setName("tagged").setHashTags(true));
    String key = keyIn(LOWER, "{" + MOVES + "}");
    Command inPinned =
        Commands.in(pinned, Commands.increment(MOVES, 1)).toBuilder().setPinned(true).build();
    Command inTagged =
        Commands.in(tagged, Commands.increment(key, 1)).toBuilder().setHashTags(true).build();
    cluster.apply(0, inPinned);
    cluster.apply(0, inTagged);

    cluster.migrate(0, 1, UPPER);

    assertEquals(2, cluster.apply(0, inPinned).getNumber());
    assertEquals(2, cluster.apply(1, inTagged).getNumber());
    assertEquals(Failure.UNAVAILABLE.proto(), cluster.apply(0, inTagged).getError());
    assertNull(cluster.stored(1, pinned, MOVES));
    assertNull(cluster.stored(0, tagged, key));
  }

  @Test
  void aRangeDeletionInTheTargetSparesArrivingRows() {
    write(0, Commands.put(MOVES, "v"));
    cluster.migrate(0, 1, UPPER);
    Command deletion =
        Commands.deleteRangeIn(KEYSPACE, DeleteRange.newBuilder()).toBuilder()
            .setSlices(LOWER)
            .build();
    cluster.betweenSteps = () -> assertTrue(cluster.apply(0, deletion).getApplied());

    cluster.migrate(1, 0, UPPER);

    assertEquals("v", row(0, MOVES).payload().toStringUtf8());
  }

  @Test
  void aKeyspaceCanBePinnedOnlyWhileItsRowsAreInTheInitialShards() {
    var pin = MetadataCommand.newBuilder();
    pin.getAlterKeyspaceBuilder().setName("strong").setPin(true);
    cluster.plan(0, 1, UPPER);
    assertThrows(CapstanException.class, () -> cluster.change(pin));
    cluster.drive();
    assertThrows(CapstanException.class, () -> cluster.change(pin));

    cluster.migrate(1, 0, UPPER);
    cluster.change(pin);

    assertTrue(cluster.latest().keyspace("strong", 0).getPinned());
    assertTrue(cluster.latest().isRetired(1));
  }

  private int create(CreateKeyspaceRequest.Builder request) {
    cluster.change(
        MetadataCommand.newBuilder().setCreateKeyspace(request.setMode(Mode.MODE_STRONG)));
    return cluster.latest().keyspace(request.getName(), 0).getIncarnation();
  }

  private WriteOutcome write(int shard, Write write) {
    return cluster.apply(shard, Commands.in(KEYSPACE, write));
  }

  private Row row(int shard, String key) {
    return Objects.requireNonNull(cluster.stored(shard, KEYSPACE, key), key);
  }

  private static Command increment(long session, long sequence, String key) {
    return Commands.by(session, sequence, 1, Commands.in(KEYSPACE, Commands.increment(key, 1)));
  }

  private static Command asGuest(Command command) {
    return command.toBuilder().setSessionShard(0).build();
  }

  private static String keyIn(SliceRange slices, String prefix) {
    return IntStream.range(0, 100)
        .mapToObj(i -> Commands.text(prefix + i))
        .filter(SliceRanges.keyFilter(slices, false))
        .findFirst()
        .orElseThrow()
        .toStringUtf8();
  }
}
