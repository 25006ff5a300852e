package io.capstan.server.coordinator.strong;

import static io.capstan.server.coordinator.Operations.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.capstan.ring.Shards;
import io.capstan.runtime.Flushes;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.core.Row;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.request.ReadPoint;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class CoalescedGetsTest {
  private final OneNode node = new OneNode();
  private final CoalescedGets gets = new CoalescedGets();

  @Test
  void getsOfOneKeyUnderOneIndexShareALookup() {
    write("old");
    Flushes.after(() -> {
      assertEquals("old", read(1, 5, ReadPoint.Path.TERM_CHECK));
      write("new");
      assertEquals("old", read(1, 5, ReadPoint.Path.TERM_CHECK));
      assertEquals("old", read(1, 4, ReadPoint.Path.LOG));
    });

    assertEquals(2, gets.coalesced());
  }

  @Test
  void aGetAtALaterIndexRepeatsTheLookup() {
    write("old");
    Flushes.after(() -> {
      assertEquals("old", read(1, 5, ReadPoint.Path.TERM_CHECK));
      write("new");
      assertEquals("new", read(1, 6, ReadPoint.Path.TERM_CHECK));
    });
  }

  @Test
  void otherKeyspacesOtherShardsAndWeakerLevelsShareNothing() {
    write("old");
    Flushes.after(() -> {
      assertEquals("old", read(1, 5, ReadPoint.Path.TERM_CHECK));
      assertNull(read(2, 5, ReadPoint.Path.TERM_CHECK));
      assertNull(gets.get(rows(1 - shard()), 1, text("k"), at(5, ReadPoint.Path.TERM_CHECK)));
      write("new");
      assertEquals("new", read(1, 5, ReadPoint.Path.LOCAL));
    });

    assertEquals(0, gets.coalesced());
  }

  @Test
  void anAbsentRowIsNotCached() {
    Flushes.after(() -> {
      assertNull(read(1, 5, ReadPoint.Path.TERM_CHECK));
      write("renewed");
      assertEquals("renewed", read(1, 5, ReadPoint.Path.TERM_CHECK));
    });
  }

  @Test
  void lookupsAreSharedOnlyWithinOneFlushScope() {
    write("first");
    Flushes.after(() -> assertEquals("first", read(1, 5, ReadPoint.Path.TERM_CHECK)));
    write("second");
    assertEquals("second", read(1, 5, ReadPoint.Path.TERM_CHECK));
    write("third");
    assertEquals("third", read(1, 5, ReadPoint.Path.TERM_CHECK));
  }

  private void write(String value) {
    node.row("k", text(value).toByteArray());
  }

  private @Nullable String read(int incarnation, long index, ReadPoint.Path path) {
    Row row = gets.get(rows(shard()), incarnation, text("k"), at(index, path));
    return row == null ? null : row.payload().toStringUtf8();
  }

  private RowReader rows(int shard) {
    return Objects.requireNonNull(node.replicas.get(shard)).rows();
  }

  private static int shard() {
    return Shards.shardOf(text("k").toByteArray(), 2);
  }

  private static ReadPoint at(long index, ReadPoint.Path path) {
    return new ReadPoint(index, 1, true, List.of("n1"), path, OptionalLong.of(0), 0);
  }
}
