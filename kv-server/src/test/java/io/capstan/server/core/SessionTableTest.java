package io.capstan.server.core;

import static io.capstan.server.core.SessionTable.Eviction.SAME_USER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.Failure;
import io.capstan.log.v1.SessionRecord;
import io.capstan.log.v1.WriteOutcome;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SessionTableTest {
  private static final long HOUR = SessionTable.IDLE_MILLIS_MAX;

  private final SessionTable table = new SessionTable();

  @Test
  void onlyTheOwnerAndTheAdministratorMayUseASession() {
    table.open(8, "ann", 1_000, SAME_USER);

    assertEquals(DeduplicationResult.FRESH, table.admit(8, "ann", 1, 1, 1_000));
    assertEquals(DeduplicationResult.FRESH, table.admit(8, "admin", 1, 1, 1_000));
    assertInstanceOf(DeduplicationResult.Refused.class, table.admit(8, "bob", 1, 1, 1_000));
    assertInstanceOf(DeduplicationResult.Refused.class, table.admit(8, "", 1, 1, 1_000));
  }

  @Test
  void aSessionThatWasNeverOpenedIsExpired() {
    DeduplicationResult admission = table.admit(7, "", 1, 1, 0);

    assertEquals(Failure.SESSION_EXPIRED, ((DeduplicationResult.Refused) admission).failure());
    assertEquals(Map.of(), takeChanges(table));
  }

  @Test
  void aSessionExpiresOnlyAfterTheIdleLimit() {
    table.open(7, "", 1_000, SAME_USER);

    table.expire(1_000 + HOUR);
    assertNotNull(table.find(7));
    table.expire(1_000 + HOUR + 1);
    assertNull(table.find(7));
  }

  @Test
  void useKeepsASessionAlive() {
    table.open(7, "", 0, SAME_USER);
    table.open(8, "", 0, SAME_USER);
    table.admit(7, "", 1, 1, HOUR);

    table.expire(HOUR + 1);

    assertNotNull(table.find(7));
    assertNull(table.find(8));
  }

  @Test
  void aFullTableEvictsTheLeastRecentlyUsedSession() {
    for (long session = 1; session <= SessionTable.SESSIONS_MAX; session++) {
      table.open(session, "", 100, SAME_USER);
    }
    table.admit(1, "", 1, 1, 200);

    table.open(Long.MAX_VALUE, "", 200, SAME_USER);

    assertEquals(SessionTable.SESSIONS_MAX, table.size());
    assertNotNull(table.find(1));
    assertNull(table.find(2));
  }

  @Test
  void takeChangesReturnsTheLatestStateOfEachChangedSession() {
    table.open(7, "", 10, SAME_USER);
    table.open(8, "", 20, SAME_USER);
    takeChanges(table);

    table.admit(8, "", 1, 1, 30);
    table.remember(8, 1, WriteOutcome.getDefaultInstance());
    table.admit(8, "", 2, 1, 30);
    table.expire(10 + HOUR + 1);
    Map<Long, Optional<SessionRecord>> changes = takeChanges(table);

    assertEquals(List.of(7L, 8L), List.copyOf(changes.keySet()));
    assertEquals(Optional.empty(), changes.get(7L));
    assertEquals(Optional.of(state(8).toRecord()), changes.get(8L));
    assertEquals(Map.of(), takeChanges(table));
  }

  @Test
  void aRestoredTableKeepsItsExpiryOrder() {
    table.open(1, "", 10, SAME_USER);
    table.open(2, "", 5, SAME_USER);
    table.admit(2, "", 1, 1, 20);
    SessionTable restored = new SessionTable();
    takeChanges(table).forEach((session, row) -> restored.restore(session, row.orElseThrow()));

    restored.expire(10 + HOUR + 1);

    assertNull(restored.find(1));
    assertNotNull(restored.find(2));
  }

  @Test
  void idsAreUniqueAndNeverZero() {
    assertEquals(1 << 10, SessionTable.idOf(1, 0));
    assertNotEquals(SessionTable.idOf(1, 1023), SessionTable.idOf(2, 0));
    assertThrows(IllegalArgumentException.class, () -> SessionTable.idOf(0, 0));
    assertThrows(IllegalArgumentException.class, () -> SessionTable.idOf(1, 1024));
    assertThrows(IllegalArgumentException.class, () -> SessionTable.idOf(1L << 53, 0));
  }

  private SessionState state(long session) {
    SessionState state = table.find(session);
    assertNotNull(state);
    return state;
  }

  private static NavigableMap<Long, Optional<SessionRecord>> takeChanges(SessionTable table) {
    NavigableMap<Long, Optional<SessionRecord>> changes = new TreeMap<>();
    table.takeChanges(changes::put);
    return changes;
  }
}
