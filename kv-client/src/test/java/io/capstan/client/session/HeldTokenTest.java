package io.capstan.client.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.session.SessionToken;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.RowFloors;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class HeldTokenTest {
  private static final int BUSY = 1;
  private static final int QUIET = 2;

  private final HeldToken session = new HeldToken(Optional.empty());

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("key-" + number);
  }

  private static long hash(int number) {
    return Token.of(key(number).toByteArray());
  }

  private static Stamp stamp(int millis) {
    return new Stamp(HybridTime.ofMillis(millis), 1, 2, 10);
  }

  private static OutcomeHeader.Builder response(SessionToken seen, boolean settled) {
    ByteString bytes = ByteString.copyFrom(seen.toBytes());
    return OutcomeHeader.newBuilder()
        .setSession(bytes)
        .setUnsettled(settled ? ByteString.EMPTY : bytes);
  }

  private void see(int keyspace, int key, boolean settled) {
    session.merge(
        response(SessionToken.empty(5).withStamp(keyspace, hash(key), stamp(key)), settled)
            .build());
  }

  private void flood(int keys) {
    for (int key = 100; key < 100 + keys; key++) {
      see(BUSY, key, false);
    }
  }

  private static SessionToken sent(ByteString floors) {
    return SessionToken.parse(floors.toByteArray());
  }

  /** Checks the token as a node of release 2 does, which knows one evicted stamp only. */
  private static void assertOnlyBusyNeedsAllReplicas(HeldToken held) {
    SessionToken scan = sent(held.floorOfKeyspace(QUIET));
    assertFalse(scan.hasKeys());
    assertTrue(scan.hasSettled(QUIET));
    assertEquals(scan, sent(held.floorOfKey(QUIET, key(1))));
    assertTrue(sent(held.floorOfKeyspace(BUSY)).evicted().isPresent());
  }

  @Test
  void packedRowsLeaveTheSameFloorsAsSingleResponses() {
    HeldToken packed = new HeldToken(Optional.empty());
    RandomGenerator random = Randoms.seeded(1);
    for (int step = 0; step < 30_000; step++) { // enough to fill the table and evict from it
      int key = 1 + random.nextInt(20_000);
      boolean settled = random.nextInt(20) == 0;
      see(BUSY, key, settled);

      SessionToken none = SessionToken.empty(5);
      SessionToken latest = none.mergeSettled(none.withStamp(BUSY, 0, stamp(key)));
      packed.merge(ByteString.copyFrom(latest.toBytes()));
      packed.mergeRow(
          RowFloors.newBuilder().setKeyspaceIncarnation(BUSY).setSettled(settled).build(),
          key(key),
          ByteString.copyFrom(stamp(key).toBytes()));

      assertEquals(session.floorOfKey(BUSY, key(key)), packed.floorOfKey(BUSY, key(key)));
    }
    assertTrue(packed.current().evicted().isPresent());
    assertEquals(session.current(), packed.current());
  }

  @Test
  void aPackedRowBelowTheEvictedStampStillRaisesALowerListedFloor() {
    RowFloors unsettled = RowFloors.newBuilder().setKeyspaceIncarnation(BUSY).build();
    flood(9_000);
    assertFalse(session.mergeRow(unsettled, key(1), ByteString.copyFrom(stamp(1).toBytes())));
    see(BUSY, 9_000, true); // makes room for the old row
    see(BUSY, 1, false);

    assertTrue(session.mergeRow(unsettled, key(1), ByteString.copyFrom(stamp(2).toBytes())));
    assertEquals(Optional.of(stamp(2)), session.unsettled(BUSY, key(1)));
  }

  @Test
  void unsettledRowsOfOneKeyspaceDoNotBindAnother() {
    see(QUIET, 1, true);
    flood(9_000);
    assertOnlyBusyNeedsAllReplicas(session);
    assertTrue(
        sent(session.floorOfKey(BUSY, key(100))).evicted().orElseThrow().compareTo(stamp(100))
            >= 0);
  }

  @Test
  void keyspacesStaySeparateInAnExportedToken() {
    see(QUIET, 1, true);
    flood(200);
    HeldToken resumed = session;
    for (int hop = 0; hop < 3; hop++) {
      resumed = new HeldToken(Optional.of(SessionToken.parse(resumed.current().toBytes())));
      assertOnlyBusyNeedsAllReplicas(resumed);
      assertEquals(Optional.of(stamp(299)), resumed.latestStamp());
    }
  }

  @Test
  void aLargeBatchBindsOnlyItsOwnKeyspace() {
    see(QUIET, 1, true);
    SessionToken batch = SessionToken.empty(5);
    for (int key = 100; key < 300; key++) {
      batch = batch.withStamp(BUSY, hash(key), stamp(key));
    }
    session.merge(response(batch, false).build());
    assertOnlyBusyNeedsAllReplicas(session);
    assertEquals(batch.evicted(), sent(session.floorOfKey(BUSY, key(100))).evicted());
  }

  @Test
  void aFullTableEvictsFromTheLargestKeyspace() {
    see(QUIET, 1, false);
    flood(9_000);
    SessionToken get = sent(session.floorOfKey(QUIET, key(1)));
    assertEquals(Optional.of(stamp(1)), get.exact(QUIET, hash(1)));
    assertEquals(Optional.empty(), get.evicted());
  }

  @Test
  void anEvictedStampOfUnknownOriginBindsEveryKeyspace() {
    session.merge(SessionToken.empty(5).withEvicted(stamp(50)));
    flood(200);
    HeldToken resumed = new HeldToken(Optional.of(session.current()));
    assertEquals(Optional.of(stamp(50)), sent(session.floorOfKeyspace(QUIET)).evicted());
    assertEquals(50, sent(resumed.floorOfKeyspace(QUIET)).evicted().orElseThrow().time().millis());
  }

  private Optional<Stamp> crdt(Stamp stamp, boolean settled) {
    session.merge(
        response(SessionToken.empty(5).withStamp(BUSY, hash(1), stamp), settled)
            .setCrdt(true)
            .build());
    return session.unsettled(BUSY, key(1));
  }

  @Test
  void aReadSentWithAnEarlierFloorDoesNotClearTheFloorOfACrdt() {
    Stamp first = crdt(stamp(20), false).orElseThrow();
    assertEquals(stamp(20), first);
    Stamp second = crdt(stamp(20), false).orElseThrow();
    assertEquals(new Stamp(first.time(), 1, 2, 11), second);
    assertEquals(Optional.of(second), crdt(first, true));
    assertEquals(Optional.of(second), crdt(stamp(30), true), "a later write keeps the floor too");
    assertEquals(Optional.empty(), crdt(second, true));

    Stamp third = crdt(stamp(10), false).orElseThrow();
    assertEquals(Optional.of(third), crdt(second, true), "a second read with the cleared floor");
  }
}
