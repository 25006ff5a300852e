package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.session.HeldToken;
import io.capstan.ring.Token;
import io.capstan.session.SessionToken;
import io.capstan.v1.Get;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Put;
import io.capstan.v1.Quorum;
import io.capstan.v1.Receipt;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

/** Tests a session's read floors after many writes at quorum ONE. Key n has stamp n. */
class SettlerTest {
  private static final int KEYSPACE = 9;

  private final HeldToken session = new HeldToken(Optional.empty());
  private ClusterView view = view(1, KEYSPACE);
  private long nanos;
  private int reads;
  private IntPredicate onMajority = key -> true;
  private boolean partitioned;
  private boolean purged;
  private final Settler settler = new Settler(this::read, () -> nanos);
  private final Queue<Runnable> scheduled = new ArrayDeque<>();

  SettlerTest() {
    settler.scheduleWith((task, delayMillis) -> scheduled.add(task));
  }

  @Test
  void aThousandKeysKeepTheirOwnFloors() {
    session.settleQueue().enable();
    write(1, 1_000);

    assertEquals(Optional.of(stamp(1)), floor(1).exact(KEYSPACE, hash(1)));
    assertEquals(Optional.empty(), floor(1).evicted());

    assertEquals(
        session.floorOfKey(KEYSPACE, key(1)),
        session.floorOfKeys(KEYSPACE, List.of(key(1), key(5_000))));
    assertEquals(Optional.of(stamp(1_000)), session.latestStamp());
    assertEquals(0, reads);
  }

  @Test
  void anExportedTokenCoversUnlistedKeysWithItsEvictedStamp() {
    write(1, 1_000);

    assertEquals(SessionToken.KEYS_MAX, session.current().stamps().size());
    assertEquals(Optional.of(stamp(1_001 - SessionToken.KEYS_MAX)), session.current().evicted());
  }

  @Test
  void oldRowsAreSettledButOneThatAMajorityLacksKeepsItsFloor() {
    session.settleQueue().enable();
    onMajority = key -> key != 7;
    write(1, 30_000);

    assertEquals(Optional.empty(), floor(1).evicted());
    assertTrue(floor(1).hasSettled(KEYSPACE));
    assertEquals(Optional.empty(), floor(1).exact(KEYSPACE, hash(1)));
    assertEquals(Optional.of(stamp(7)), floor(7).exact(KEYSPACE, hash(7)));
    assertTrue(reads < 30_000, reads + " reads");
  }

  @Test
  void aSessionWithoutSessionReadsSendsNothingAndLosesNoFloor() {
    write(1, 10_000);

    assertEquals(0, reads);
    for (int n = 1; n <= 10_000; n++) {
      SessionToken floor = floor(n);
      assertTrue(
          floor.exact(KEYSPACE, hash(n)).or(floor::evicted).orElseThrow().compareTo(stamp(n)) >= 0);
    }
  }

  @Test
  void readsPauseWithoutAMajorityAndCatchUpAfterwards() {
    session.settleQueue().enable();
    partitioned = true;
    write(1, 8_000);
    assertEquals(1, reads);

    partitioned = false;
    nanos += 1_000_000_000;
    write(8_001, 20_000);

    assertEquals(Optional.empty(), floor(1).evicted());
    assertEquals(Optional.empty(), session.unsettled(KEYSPACE, key(1)));
  }

  @Test
  void anOlderSettledRowLeavesTheFloorOfALaterWrite() {
    write(7, 7);
    session.merge(answer(7, stamp(6), true));

    assertEquals(Optional.of(stamp(7)), floor(7).exact(KEYSPACE, hash(7)));
  }

  @Test
  void purgedRowsAreForgotten() {
    session.settleQueue().enable();
    purged = true;
    write(1, 10_000);

    assertEquals(Optional.empty(), floor(1).evicted());
  }

  @Test
  void rowsOfADroppedKeyspaceAreForgottenButNotByAnOlderView() {
    session.settleQueue().enable();
    view = view(5, KEYSPACE);
    write(1, 4_000);

    view = view(4, KEYSPACE - 1);
    write(4_001, 5_000);
    assertEquals(Optional.of(stamp(1)), session.unsettled(KEYSPACE, key(1)));

    view = view(6, KEYSPACE + 1);
    write(5_001, 10_000);
    assertEquals(Optional.empty(), session.unsettled(KEYSPACE, key(1)));
    assertEquals(Optional.empty(), floor(1).evicted());
  }

  @Test
  void aRowThatAMajorityReadLeftUnsettledIsReadUntilItIsSettled() {
    onMajority = key -> false;
    get(7, Quorum.QUORUM_MAJORITY);
    get(7, Quorum.QUORUM_UNSPECIFIED);
    assertEquals(1, scheduled.size());
    scheduled.remove().run();
    assertEquals(Optional.of(stamp(7)), session.unsettled(KEYSPACE, key(7)));

    onMajority = key -> true;
    scheduled.remove().run();
    assertEquals(Optional.empty(), session.unsettled(KEYSPACE, key(7)));
    assertEquals(0, scheduled.size());
    assertEquals(2, reads);
  }

  @Test
  void aRowThatNeverSettlesIsReadABoundedNumberOfTimes() {
    onMajority = key -> false;
    get(7, Quorum.QUORUM_MAJORITY);
    while (!scheduled.isEmpty() && reads < 100) {
      scheduled.remove().run();
    }
    assertEquals(12, reads);
    get(7, Quorum.QUORUM_MAJORITY);
    assertEquals(1, scheduled.size(), "the next read starts over");
  }

  @Test
  void rowsSeenAtQuorumOneAreNotSettledAtOnce() {
    get(7, Quorum.QUORUM_ONE);
    write(8, 8);
    assertEquals(0, scheduled.size());
  }

  private void get(int n, Quorum quorum) {
    session.merge(answer(n, stamp(n), false));
    settler.sawUnsettled(
        session,
        view,
        new Request(
            Operation.newBuilder().setGet(Get.newBuilder().setKey(key(n))).build(),
            OperationHeader.newBuilder().setKeyspace("e").setQuorum(quorum).build(),
            known -> known.targetOf("e", key(n)),
            1));
  }

  private static ClusterView view(long epoch, int incarnation) {
    return new ClusterView(
        GetClusterResponse.newBuilder()
            .setEpoch(epoch)
            .addKeyspaces(
                Keyspace.newBuilder()
                    .setName("e")
                    .setIncarnation(incarnation)
                    .setMode(Mode.MODE_EVENTUAL))
            .build());
  }

  private int incarnation() {
    return view.keyspace("e").orElseThrow().getIncarnation();
  }

  private void write(int first, int last) {
    for (int n = first; n <= last; n++) {
      ByteString key = key(n);
      session.merge(answer(n, stamp(n), false));
      settler.sawUnsettled(
          session,
          view,
          new Request(
              Operation.newBuilder().setPut(Put.newBuilder().setKey(key)).build(),
              OperationHeader.newBuilder().setKeyspace("e").build(),
              known -> known.targetOf("e", key),
              1));
    }
  }

  private CompletionStage<Completion> read(Request request) {
    reads++;
    if (partitioned) {
      return CompletableFuture.failedFuture(new IllegalStateException("no majority"));
    }
    int n = Integer.parseInt(request.operation().getGet().getKey().toStringUtf8());
    Receipt.Builder receipt = Receipt.newBuilder();
    if (!purged) {
      request.session().orElseThrow().merge(answer(n, stamp(n), onMajority.test(n)));
      if (!onMajority.test(n)) {
        settler.sawUnsettled(request.session().orElseThrow(), view, request); // as a call does
      }
      receipt.setVersion(ByteString.copyFrom(stamp(n).toBytes()));
    }
    return CompletableFuture.completedFuture(
        new Completion(Outcome.getDefaultInstance(), receipt.build(), 1, "n1", 0, true));
  }

  private OutcomeHeader answer(int n, Stamp stamp, boolean settled) {
    ByteString seen =
        ByteString.copyFrom(
            SessionToken.empty(5).withStamp(incarnation(), hash(n), stamp).toBytes());
    return OutcomeHeader.newBuilder()
        .setSession(seen)
        .setUnsettled(settled ? ByteString.EMPTY : seen)
        .build();
  }

  private SessionToken floor(int n) {
    return SessionToken.parse(session.floorOfKey(KEYSPACE, key(n)).toByteArray());
  }

  private static ByteString key(int n) {
    return ByteString.copyFromUtf8(Integer.toString(n));
  }

  private static long hash(int n) {
    return Token.of(key(n).toByteArray());
  }

  private static Stamp stamp(int n) {
    return new Stamp(HybridTime.ofMillis(n), 1, 2, n);
  }
}
