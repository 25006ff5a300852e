package io.capstan.server.strong.apply;

import static io.capstan.server.core.Commands.batchIn;
import static io.capstan.server.core.Commands.by;
import static io.capstan.server.core.Commands.delete;
import static io.capstan.server.core.Commands.deleteRangeIn;
import static io.capstan.server.core.Commands.entry;
import static io.capstan.server.core.Commands.in;
import static io.capstan.server.core.Commands.openSession;
import static io.capstan.server.core.Commands.put;
import static io.capstan.server.core.Commands.text;
import static io.capstan.server.core.Commands.withTtl;
import static io.capstan.server.strong.apply.Replica.KEYS;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Range deletions in one replica, which proceed in steps to bound the work per entry. */
class RemovedRangeTest {
  private static final long NOW = 1_000_000;

  private final MemoryRowStore store = new MemoryRowStore();
  private final Replica replica = new Replica(store);

  @Test
  void aRangeIsDeletedInKeyOrderAThousandRowsAtATime() {
    fill("a:", 2_500, "v");
    fill("b:", 3, "v");

    WriteOutcome first = at(NOW, range("a:", "")).get(0);
    assertEquals(1_000, first.getNumber());
    assertEquals(text("a:01000"), first.getNext());
    assertNull(replica.get("a:00999"));
    assertEquals("v", replica.get("a:01000"));

    WriteOutcome second = at(NOW, range("a:", first.getNext().toStringUtf8())).get(0);
    WriteOutcome last = at(NOW, range("a:", second.getNext().toStringUtf8())).get(0);
    assertEquals(500, last.getNumber());
    assertEquals(ByteString.EMPTY, last.getNext());
    assertEquals(3, replica.digest().rows());
  }

  @Test
  void rangeDeletionsInOneEntryShareItsBudget() {
    fill("a:", 600, "v");
    fill("b:", 600, "v");

    List<WriteOutcome> outcomes = at(NOW, range("a:", ""), range("b:", ""));
    for (WriteOutcome outcome : outcomes) {
      assertEquals(500, outcome.getNumber());
    }
    assertEquals(200, replica.digest().rows());
  }

  @Test
  void largeRowsAreDeletedInSmallerSteps() {
    fill("a:", 100, "v".repeat(1 << 17));

    WriteOutcome first = at(NOW, range("a:", "")).get(0);
    assertEquals(32, first.getNumber());
    assertEquals(text("a:00032"), first.getNext());
  }

  @Test
  void aDeletionUpdatesTheExpiryIndexAndDoesNotCountExpiredRows() {
    at(
        NOW,
        in(KEYSPACE, withTtl(put("a:1", "v"), 10)),
        in(KEYSPACE, withTtl(put("a:2", "v"), 20)),
        in(KEYSPACE, withTtl(put("b", "v"), 30)));

    assertEquals(1, at(NOW + 10, range("a:", "")).get(0).getNumber());
    assertEquals(
        List.of(ByteString.copyFrom(KEYS.expiry(KEYSPACE, NOW + 30, text("b")).toBytes())),
        expiryIndexKeys());
    at(NOW + 30);
    assertEquals(0, replica.digest().rows());
  }

  @Test
  void aDeletionRemovesEarlierButNotLaterWritesOfItsEntry() {
    fill("a:", 2, "v");

    List<WriteOutcome> outcomes =
        at(
            NOW,
            in(KEYSPACE, withTtl(put("a:new", "v"), 10)),
            in(KEYSPACE, delete("a:00000")),
            range("a:", ""),
            in(KEYSPACE, put("a:00001", "again")));

    assertEquals(2, outcomes.get(2).getNumber());
    assertEquals("again", replica.get("a:00001"));
    assertEquals(1, replica.digest().rows());
    assertEquals(List.of(), expiryIndexKeys());
  }

  @Test
  void aRetryReturnsTheFirstOutcomeAndDeletesNothing() {
    long session = at(NOW, openSession()).get(0).getNumber();
    fill("a:", 3, "v");
    Command request = by(session, 1, 1, range("a:", ""));
    List<WriteOutcome> first = at(NOW, request);
    at(NOW, in(KEYSPACE, put("a:later", "v")));

    assertEquals(3, first.get(0).getNumber());
    assertEquals(first, at(NOW, request));
    assertTrue(first.get(0).getApplied());
    assertEquals("v", replica.get("a:later"));
  }

  private void fill(String prefix, int rows, String value) {
    Write[] puts =
        IntStream.range(0, rows)
            .mapToObj(i -> put("%s%05d".formatted(prefix, i), value))
            .toArray(Write[]::new);
    at(NOW, batchIn(KEYSPACE, puts));
  }

  private static Command range(String prefix, String start) {
    return deleteRangeIn(
        KEYSPACE, DeleteRange.newBuilder().setPrefix(text(prefix)).setStart(text(start)));
  }

  private List<WriteOutcome> at(long timeMillis, Command... commands) {
    return replica.apply(entry(timeMillis, commands));
  }

  private List<ByteString> expiryIndexKeys() {
    var expiryIndexKeys = KEYS.expiries(KEYSPACE);
    return store
        .snapshot()
        .scan(
            expiryIndexKeys.toBytes(),
            expiryIndexKeys.toPrefixEndBytes(),
            new PageLimit(1_000, 1 << 20))
        .stream()
        .map(indexEntry -> ByteString.copyFrom(indexEntry.key()))
        .toList();
  }
}
