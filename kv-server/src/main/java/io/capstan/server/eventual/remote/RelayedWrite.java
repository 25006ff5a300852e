package io.capstan.server.eventual.remote;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.RelayOutcome;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one write to the replicas in other regions, combined so that the rows travel to
 * each region once (repair.md Q19). Each request still gets its own replica's response.
 *
 * <p>One thread adds the requests and sends them. Afterward, the instance is thread-safe.
 */
public final class RelayedWrite {
  /** The errors that only the replica itself returns. Any other may be due to the relay. */
  private static final Set<Failure> REPLICA_ERRORS =
      EnumSet.of(
          Failure.DISK_FULL,
          Failure.EPOCH_STALE,
          Failure.NOT_A_REPLICA,
          Failure.NOT_CAUGHT_UP,
          Failure.KEYSPACE_GONE,
          Failure.STAMP_TOO_OLD,
          Failure.REPLICA_FAILED,
          Failure.CORRUPT_ROW);

  private final Relays relays;
  private final List<List<Copy>> groups = new ArrayList<>(2);
  private volatile boolean isSent;
  private volatile boolean isEnded;

  public RelayedWrite(Relays relays) {
    this.relays = relays;
  }

  /** Adds a request, which waits for {@link #send}, and returns its response. */
  public CompletionStage<ReplicaAnswer> add(String node, ReplicaRequest.Builder request) {
    if (isSent) {
      return relays.peers.apply(node, request);
    }
    Copy copy = new Copy(node, request.build());
    for (List<Copy> group : groups) {
      if (group.get(0).canCarry(copy)) {
        group.add(copy.rank < group.get(0).rank ? 0 : group.size(), copy);
        return copy.response;
      }
    }
    groups.add(new ArrayList<>(List.of(copy)));
    return copy.response;
  }

  /** Sends the requests. {@code isAwaited} tests whether a node counts toward the quorum. */
  public void send(Predicate<String> isAwaited) {
    isSent = true;
    Flushes.after(() -> groups.forEach(group -> send(group.get(0), neighbors(group), isAwaited)));
  }

  private static List<Copy> neighbors(List<Copy> group) {
    return group.subList(1, group.size());
  }

  private void send(Copy relay, List<Copy> neighbors, Predicate<String> isAwaited) {
    long write = relays.nextWrite();
    ReplicaRequest.Builder carrier = relay.request.toBuilder();
    neighbors.forEach(each -> carrier.getRelayBuilder().setWrite(write).addNodes(each.node));
    CompletableFuture<ReplicaAnswer> sent =
        relays.peers.apply(relay.node, carrier).toCompletableFuture();
    Futures.onCompletion(sent, relay::complete);
    Throwable unsent =
        sent.isCompletedExceptionally() ? sent.handle((answer, failure) -> failure).join() : null;
    for (Copy neighbor : neighbors) {
      if (unsent == null || isFromReplica(unsent)) {
        neighbor.requestOutcome(relay.node, write);
      } else if (isAwaited.test(neighbor.node)) {
        Futures.onCompletion(neighbor.sendDirectly(relay.node), neighbor::complete);
      } else {
        // More copies would only fill the other links of a congested route, and this node's heap.
        neighbor.response.completeExceptionally(unsent);
      }
    }
  }

  /** Sends the rows directly to the selected nodes that have not responded, at most once each. */
  public void bypassRelays(Predicate<String> selected) {
    if (!isSent) {
      return;
    }
    for (List<Copy> group : groups) {
      for (Copy copy : neighbors(group)) {
        if (!copy.response.isDone() && selected.test(copy.node)) {
          Futures.ignoreFailure(copy.sendDirectly(group.get(0).node));
        }
      }
    }
  }

  /** Prevents further direct requests, because hints have taken over. */
  public void end() {
    isEnded = true;
  }

  private static boolean isFromReplica(@Nullable Throwable failure) {
    return failure == null || REPLICA_ERRORS.contains(CapstanException.from(failure).failure());
  }

  /** The request to one replica. */
  private final class Copy {
    final String node;
    final String region;
    final long rank;
    final ReplicaRequest request;
    final CompletableFuture<ReplicaAnswer> response = new CompletableFuture<>();
    private final AtomicReference<@Nullable CompletionStage<ReplicaAnswer>> direct =
        new AtomicReference<>();

    Copy(String node, ReplicaRequest request) {
      this.node = node;
      this.region = relays.regionOf.apply(node);
      this.rank = relays.rank(node);
      this.request = request;
    }

    boolean canCarry(Copy other) {
      return region.equals(other.region)
          && request.getMutation().equals(other.request.getMutation())
          && request.getMutations().equals(other.request.getMutations());
    }

    void requestOutcome(String relay, long write) {
      var wanted = RelayOutcome.newBuilder().setWrite(write).setNode(node);
      Futures.onCompletion(
          relays.peers.apply(relay, ReplicaRequest.newBuilder().setRelayOutcome(wanted)),
          (answer, failure) -> {
            if (isEnded || isFromReplica(failure)) {
              complete(answer, failure);
            } else {
              Futures.onCompletion(sendDirectly(relay), this::complete);
            }
          });
    }

    /** Sends the request once. A failure of the link leaves the response to the relay. */
    CompletionStage<ReplicaAnswer> sendDirectly(String relay) {
      CompletableFuture<ReplicaRequest> start = new CompletableFuture<>();
      CompletionStage<ReplicaAnswer> sent =
          start
              .thenCompose(rows -> relays.peers.apply(node, rows.toBuilder()))
              .whenComplete((answer, failure) -> {
                if (isFromReplica(failure) && !response.isDone()) {
                  relays.avoid(relay);
                  complete(answer, failure);
                }
              });
      CompletionStage<ReplicaAnswer> earlier = direct.compareAndExchange(null, sent);
      if (earlier != null) {
        return earlier;
      }
      start.complete(request);
      return sent;
    }

    void complete(ReplicaAnswer answer, @Nullable Throwable failure) {
      if (failure == null) {
        response.complete(answer);
      } else {
        response.completeExceptionally(failure);
      }
    }
  }
}
