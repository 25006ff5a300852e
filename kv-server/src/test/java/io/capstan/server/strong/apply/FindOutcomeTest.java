package io.capstan.server.strong.apply;

import static io.capstan.server.core.Commands.batchIn;
import static io.capstan.server.core.Commands.by;
import static io.capstan.server.core.Commands.drop;
import static io.capstan.server.core.Commands.entry;
import static io.capstan.server.core.Commands.findOutcome;
import static io.capstan.server.core.Commands.in;
import static io.capstan.server.core.Commands.increment;
import static io.capstan.server.core.Commands.put;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.capstan.limits.Limits;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.SessionTable;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.v1.ErrorCode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Lookups of a write's outcome, applied as log entries. */
class FindOutcomeTest {
  private final MemoryRowStore store = new MemoryRowStore();
  private final Replica replica = new Replica(store);
  private final long session = replica.openSession();
  private final Command write = by(session, 1, 1, in(KEYSPACE, increment("n", 1)));
  private final Command lookup = findOutcome(session, 1, 1);

  @Test
  void aLookupReturnsTheOutcomeOfAnAppliedWrite() {
    WriteOutcome first = replica.one(write);
    assertEquals(first, replica.one(lookup));
    assertEquals(first, replica.one(lookup));
  }

  @Test
  void aBatchHasOneOutcomeWithAPartForEachWrite() {
    WriteOutcome first =
        replica.one(by(session, 1, 1, batchIn(KEYSPACE, put("a", "1"), increment("n", 2))));
    assertEquals(2, first.getPartsCount());
    assertEquals(first, replica.one(lookup));
  }

  @Test
  void aLookupFencesAnUnappliedWriteAcrossRestarts() {
    assertEquals(ErrorCode.ERROR_CODE_FENCED, replica.one(lookup).getError());
    assertEquals(ErrorCode.ERROR_CODE_FENCED, replica.one(write).getError());
    Replica restarted = new Replica(store);
    assertEquals(ErrorCode.ERROR_CODE_FENCED, restarted.one(write).getError());
    assertEquals(ErrorCode.ERROR_CODE_FENCED, restarted.one(lookup).getError());
    assertNull(restarted.get("n"));
  }

  @Test
  void commandOrderWithinAnEntryDecidesWhetherAWriteIsFenced() {
    List<WriteOutcome> asked = replica.apply(lookup, write);
    assertEquals(asked.get(0), asked.get(1));
    assertNull(replica.get("n"));

    Command second = by(session, 2, 1, in(KEYSPACE, increment("n", 1)));
    List<WriteOutcome> written = replica.apply(second, findOutcome(session, 2, 1), second);
    assertEquals(1, written.get(0).getNumber());
    assertEquals(written.get(0), written.get(1));
    assertEquals(written.get(0), written.get(2));
  }

  @Test
  void aLookupOfADiscardedOutcomeFailsAsExpired() {
    replica.one(write);
    replica.one(by(session, 2, 2, in(KEYSPACE, increment("n", 1))));
    assertEquals(ErrorCode.ERROR_CODE_DUPLICATE_EXPIRED, replica.one(lookup).getError());

    replica.apply(entry(10 * SessionTable.IDLE_MILLIS_MAX));
    assertEquals(ErrorCode.ERROR_CODE_SESSION_EXPIRED, replica.one(lookup).getError());
    assertEquals(
        ErrorCode.ERROR_CODE_SESSION_EXPIRED, replica.one(findOutcome(0, 1, 1)).getError());
  }

  @Test
  void aLookupAdvancesTheSessionWindowLikeItsWrite() {
    long far = 2L + Limits.SESSION_WINDOW;
    assertEquals(
        ErrorCode.ERROR_CODE_FENCED, replica.one(findOutcome(session, far, far)).getError());
    assertEquals(
        ErrorCode.ERROR_CODE_FENCED,
        replica.one(by(session, far, far, in(KEYSPACE, put("k", "v")))).getError());
  }

  @Test
  void theOutcomeOutlivesTheKeyspace() {
    WriteOutcome first = replica.one(write);
    replica.one(drop(KEYSPACE));
    assertEquals(first, replica.one(lookup));
  }
}
