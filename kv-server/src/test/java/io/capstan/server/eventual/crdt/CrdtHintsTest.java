package io.capstan.server.eventual.crdt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.CrdtEntry;
import io.capstan.log.v1.CrdtState;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.ring.Token;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.crdt.Entries;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CrdtHintsTest {
  private static final ByteString NAME = ByteString.copyFromUtf8("cart");
  private static final ReplicaKey KEY =
      new ReplicaKey(
          2, Token.sliceOf(NAME.toByteArray()), new CrdtKey(NAME, PartKey.Kind.VALUE).row());

  private final FakeReplica local = new FakeReplica();
  private final FakeReplica target = new FakeReplica();

  @AfterEach
  void close() {
    local.close();
    target.close();
  }

  @Test
  void aHintKeepsOnlyTheTimeOfAnUpdate() {
    Row hint = hint(addition(7, List.of(3L)));

    assertEquals(CrdtState.newBuilder().setUpdatedMillis(7).build(), CrdtRows.decode(hint));
  }

  @Test
  void deliverySendsTheCurrentStateInsteadOfTheMissedUpdate() {
    Row missed = addition(7, List.of());
    Row current = CrdtRows.merge(missed, addition(8, List.of(7L)));
    local.with(KEY, current);

    deliver(hint(missed));

    assertEquals(Optional.of(current), target.held(KEY));
  }

  @Test
  void nothingIsDeliveredIfTheStateIsGone() {
    deliver(hint(addition(7, List.of())));

    assertEquals(Optional.empty(), target.held(KEY));
  }

  @Test
  void otherRowsAreKeptAndDeliveredUnchanged() {
    Row plain = Row.of(stamp(7), NAME);

    deliver(hint(plain));

    assertEquals(Optional.of(plain), target.held(KEY));
  }

  private void deliver(Row hint) {
    assertFalse(
        Await.result(new CrdtHints(local, key -> 0, Runnable::run).target(target).store(KEY, hint))
            .superseded());
  }

  private static Row hint(Row row) {
    List<Row> kept = new ArrayList<>();
    CrdtHints.keeper((node, key, hint) -> kept.add(hint)).keep("n3", KEY, row);
    return kept.get(0);
  }

  /** Returns the addition of an entry whose id is also its time. */
  private static Row addition(long id, List<Long> replaced) {
    CrdtEntry entry =
        CrdtEntry.newBuilder()
            .setId(id)
            .setSpan(1)
            .setValue(NAME)
            .setVersion(ByteString.copyFrom(stamp(id).toBytes()))
            .build();
    return CrdtRows.encode(Entries.addition(entry, replaced));
  }

  private static Stamp stamp(long millis) {
    return new Stamp(HybridTime.ofMillis(millis), 1, 2, 3);
  }
}
