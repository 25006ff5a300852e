package io.capstan.server.eventual.remote;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.Mutation;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Randoms;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.FakeTimers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** One write to three replicas of another region, whose responses the test supplies. */
class RelayedWriteTest {
  private static final ReplicaAnswer STORED = ReplicaAnswer.getDefaultInstance();
  private static final ReplicaRequest WRITE =
      ReplicaRequest.newBuilder()
          .setEpoch(7)
          .setMutation(Mutation.newBuilder().setKey(ByteString.copyFromUtf8("k")))
          .build();

  private record Sent(
      String node, ReplicaRequest request, CompletableFuture<ReplicaAnswer> response) {}

  private final FakeTimers timers = new FakeTimers();
  private final List<Sent> crossed = new ArrayList<>();
  private final List<Sent> forwarded = new ArrayList<>();
  private final WriteRelay relay =
      new WriteRelay((node, request) -> record(forwarded, node, request), timers);
  private final Relays relays =
      new Relays("n1", node -> "us", node -> true, this::cross, timers, Randoms.seeded(1));
  private final RelayedWrite write = new RelayedWrite(relays);
  private final Map<String, CompletionStage<ReplicaAnswer>> responses = new HashMap<>();
  private boolean isRelayLinkFull;

  private CompletionStage<ReplicaAnswer> cross(String node, ReplicaRequest.Builder request) {
    if (request.hasRelayOutcome()) {
      return relay.outcome(request.getRelayOutcome()); // It overtakes the write.
    }
    return isRelayLinkFull && request.hasRelay()
        ? CompletableFuture.failedFuture(CapstanException.of(Failure.OVERLOADED, "full"))
        : record(crossed, node, request);
  }

  private static CompletionStage<ReplicaAnswer> record(
      List<Sent> log, String node, ReplicaRequest.Builder request) {
    Sent sent = new Sent(node, request.build(), new CompletableFuture<>());
    log.add(sent);
    return sent.response;
  }

  private void send(boolean isAwaited) {
    List.of("n4", "n5", "n6")
        .forEach(node -> responses.put(node, write.add(node, WRITE.toBuilder())));
    write.send(node -> isAwaited);
  }

  private CompletableFuture<ReplicaAnswer> responseOf(Sent sent) {
    return requireNonNull(responses.get(sent.node)).toCompletableFuture();
  }

  @Test
  void aNeighborGetsTheCoordinatorsEpochAndRespondsWithoutTheOthers() {
    send(true);
    relay.forward(crossed.get(0).request);
    forwarded.get(1).response.complete(STORED);

    assertEquals(List.of(WRITE, WRITE), forwarded.stream().map(Sent::request).toList());
    assertEquals(STORED, responseOf(forwarded.get(1)).getNow(null));
    assertFalse(responseOf(forwarded.get(0)).isDone() || responseOf(crossed.get(0)).isDone());
    assertEquals(1, crossed.size());
  }

  @ParameterizedTest
  @EnumSource(names = {"DISK_FULL", "EPOCH_STALE", "NOT_CAUGHT_UP"})
  void aNeighborsRefusalReachesTheCoordinator(Failure refusal) {
    send(true);
    relay.forward(crossed.get(0).request);
    forwarded.get(0).response.completeExceptionally(CapstanException.of(refusal, "refused"));

    assertEquals(1, crossed.size());
    assertEquals(refusal, Await.code(responseOf(forwarded.get(0))));
  }

  @Test
  void aWriteThatTheRelayNeverGetsIsSentDirectlyOnce() {
    send(true);
    timers.advance(Duration.ofSeconds(2));
    assertEquals(3, crossed.size());
    write.bypassRelays(node -> true);
    crossed.get(1).response.complete(STORED);

    assertEquals(3, crossed.size());
    assertEquals(STORED, responseOf(crossed.get(1)).getNow(null));
    assertTrue(relays.rank(crossed.get(0).node) > relays.rank(crossed.get(1).node));
    assertEquals(0, timers.pending());
  }

  @ParameterizedTest
  @CsvSource({"true, 2", "false, 0"})
  void aFullLinkIsBypassedOnlyForTheQuorum(boolean isAwaited, int crossings) {
    isRelayLinkFull = true;
    send(isAwaited);

    assertEquals(crossings, crossed.size());
  }

  @Test
  void onlyWritesAreRelayed() {
    send(true);
    ReplicaRequest read = crossed.get(0).request.toBuilder().setRead(ByteString.EMPTY).build();

    assertThrows(CapstanException.class, () -> relay.forward(read));
    assertEquals(List.of(), forwarded);
  }
}
