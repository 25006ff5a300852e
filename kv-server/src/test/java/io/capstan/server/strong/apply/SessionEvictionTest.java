package io.capstan.server.strong.apply;

import static io.capstan.server.core.SessionTable.SESSIONS_MAX;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Commands;
import io.capstan.server.storage.MemoryRowStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SessionEvictionTest {
  private final Replica replica = new Replica(new MemoryRowStore());

  @ParameterizedTest
  @ValueSource(ints = {1, SESSIONS_MAX})
  void aUserNeverLosesASessionToAnother(int held) {
    long oldest = open(2, "ann", held);
    long flooded = open(2, "bob", 2 * SESSIONS_MAX);

    assertTrue(isOpen("ann", oldest));
    assertFalse(isOpen("bob", flooded));
  }

  @Test
  void aUserGetsAnEqualShareOfATableThatAnotherHasFilled() {
    open(2, "bob", SESSIONS_MAX);
    long oldest = open(2, "ann", SESSIONS_MAX / 2);
    assertTrue(isOpen("ann", oldest));

    open(2, "ann", 1);
    assertFalse(isOpen("ann", oldest));
  }

  @Test
  void entriesOfFormat1EvictAsRelease2Does() {
    long oldest = open(1, "ann", 1);
    long next = open(1, "bob", SESSIONS_MAX);

    assertFalse(isOpen("ann", oldest));
    assertTrue(isOpen("bob", next));
  }

  @Test
  void evictionIsDeterministicAcrossRestarts() {
    MemoryRowStore store = new MemoryRowStore();
    Replica restarted = new Replica(store);
    Random random = new Random(1);
    for (int i = 0; i < 70; i++) {
      int format = i < 25 || i == 45 ? 1 : 2;
      ShardEntry entry =
          opens(format, "user" + random.nextInt(1 + i / 10), 1_000)
              .setTimeMillis(i * 90_000L)
              .build();
      assertEquals(replica.apply(entry), restarted.apply(entry));
      restarted = i % 8 == 0 ? new Replica(store) : restarted;
    }

    assertEquals(replica.digest(), restarted.digest());
  }

  /** Opens sessions, and returns the first. */
  private long open(int format, String user, int count) {
    List<WriteOutcome> opened = new ArrayList<>();
    while (opened.size() < count) {
      opened.addAll(
          replica.apply(opens(format, user, Math.min(1_000, count - opened.size())).build()));
    }
    return opened.get(0).getNumber();
  }

  private static ShardEntry.Builder opens(int format, String user, int count) {
    Command open = Commands.openSession().toBuilder().setUser(user).build();
    var entry = ShardEntry.newBuilder().addAllCommands(Collections.nCopies(count, open));
    return format == 2 ? entry.setLeaderAgeMillis(0) : entry;
  }

  private boolean isOpen(String user, long session) {
    Command put = Commands.by(session, 1, 1, Commands.in(Replica.KEYSPACE, Commands.put("k", "v")));
    return replica.one(put.toBuilder().setUser(user).build()).getApplied();
  }
}
