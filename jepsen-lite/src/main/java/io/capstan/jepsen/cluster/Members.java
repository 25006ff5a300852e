package io.capstan.jepsen.cluster;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.TextFormat;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.runtime.Ticker;
import io.capstan.v1.ChangeNodesRequest;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Changes which nodes of a cluster hold replicas, as an operator would who tries again until it
 * works.
 *
 * <p>Thread safety: for one thread.
 */
public final class Members {
  /** A node that is down is taken for lost after half a minute. */
  private static final Duration LONGEST = Duration.ofMinutes(5);

  /** Moves pause for most of the time on nodes that are always busy. */
  private static final Duration MOVES_MAX = Duration.ofMinutes(15);

  /** A view of the cluster costs as much as several requests, and labs measure those. */
  private static final Duration LOOK_EVERY = Duration.ofMillis(500);

  private final CapstanClient client;
  private long epoch;

  public Members(CapstanClient client) {
    this.client = client;
  }

  /** That a node is to have its share. */
  public static Change holds(String node) {
    return Change.newBuilder().setId(node).setDuty(Duty.DUTY_HOLDS).build();
  }

  /** That a node is to hold nothing. */
  public static Change leaves(String node) {
    return Change.newBuilder().setId(node).setDuty(Duty.DUTY_LEAVES).build();
  }

  /** How large a node's share is, beside those of others. */
  public static Change weighs(String node, int weight) {
    return Change.newBuilder().setId(node).setWeight(weight).build();
  }

  /** Changes nodes in one step. Returns when the moves are planned. */
  public void change(Change... changes) {
    ChangeNodesRequest request =
        ChangeNodesRequest.newBuilder().addAllChanges(List.of(changes)).build();
    String what =
        Stream.of(changes)
            .map(TextFormat.printer().emittingSingleLine(true)::printToString)
            .collect(joining(", "));
    epoch = tried(what, () -> client.admin().changeNodes(request)).getEpoch();
  }

  /** Has one node take what another one holds. Returns when that is planned. */
  public void swap(String leaves, String holds) {
    change(leaves(leaves), holds(holds));
  }

  /** Gives a node its share. Returns when that is planned. */
  public void add(String node) {
    change(holds(node));
  }

  /** Has a node give away what it holds. Returns when that is planned. */
  public void drain(String node) {
    change(leaves(node));
  }

  /** Waits until every replica is where it was planned. */
  public void awaitMoved() {
    AtomicReference<String> seen = new AtomicReference<>("nothing");
    var unused =
        new Await(Ticker.system(), LOOK_EVERY)
            .until(
                () -> "the moves have ended: " + seen.get(),
                MOVES_MAX,
                () -> {
                  ClusterView view = tried("the cluster is shown", client::cluster);
                  seen.set(view.movesLeft().toString());
                  if (view.epoch() < epoch) {
                    return false;
                  }
                  epoch = view.epoch();
                  return view.movesLeft().none();
                });
  }

  /** Has the cluster forget a node, as soon as that one holds nothing. */
  public void remove(String node) {
    var unused =
        Retried.get(
            node + " is removed",
            MOVES_MAX,
            () ->
                client
                    .admin()
                    .removeNode(node)
                    .thenApply(done -> node)
                    .toCompletableFuture()
                    .join());
  }

  /** Lets a node come back with an empty disk. */
  public void allowRejoin(String node) {
    var unused =
        tried(node + " may rejoin", () -> client.admin().allowRejoin(node).thenApply(done -> node));
  }

  private static <T> T tried(String what, Supplier<CompletionStage<T>> call) {
    return Retried.get(what, LONGEST, () -> call.get().toCompletableFuture().join());
  }
}
