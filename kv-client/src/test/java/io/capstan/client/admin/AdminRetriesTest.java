package io.capstan.client.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.routing.ClusterViews;
import io.capstan.client.routing.FreshViews;
import io.capstan.client.routing.Locality;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Timers;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Calls whose first node fails only at the deadline, which leaves the others very little time. */
final class AdminRetriesTest {
  private static final Duration DEADLINE = Duration.ofMinutes(1);
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  @Test
  void theErrorIsThatOfTheNodeThatUsedUpTheTime() {
    var result = afterSilence(address -> failure(Failure.UNAVAILABLE, address));

    assertEquals(
        "not served within 60000 ms: n1 failed after 60000 ms: n1 has failed",
        failureOf(result).error().getMessage());
  }

  @Test
  void aLaterNodeCanStillSucceed() {
    var result =
        afterSilence(address ->
            address.equals("n3") ? completedFuture("done") : failure(Failure.UNAVAILABLE, address));

    assertEquals("done", result.join());
  }

  @Test
  void anUnknownOutcomeAtALaterNodeIsNotReplacedByADefiniteFailure() {
    var result = afterSilence(address -> failure(Failure.DEADLINE_EXCEEDED, address));

    assertEquals(Failure.OUTCOME_UNKNOWN, failureOf(result).failure());
  }

  private static CompletableFuture<String> afterSilence(
      Function<String, CompletableFuture<String>> otherNodes) {
    var nanos = new AtomicLong();
    var view =
        GetClusterResponse.newBuilder().setAnsweredBy("n1").addShards(Shard.getDefaultInstance());
    NODES.forEach(id -> view.addNodes(Node.newBuilder().setId(id).setAddress(id)));
    var views =
        new ClusterViews(
            NODES, new Locality(""), address -> completedFuture(view.build()), installed -> {});
    var freshViews = new FreshViews(views, Runnable::run, nanos::get, Timers.system());
    return new AdminRetries(views, freshViews, Runnable::run, nanos::get, DEADLINE)
        .<String>change((address, limit) -> {
          if (!address.equals("n1")) {
            return otherNodes.apply(address);
          }
          nanos.addAndGet(limit.toNanos());
          return failure(Failure.UNAVAILABLE, address);
        })
        .toCompletableFuture();
  }

  private static CompletableFuture<String> failure(Failure code, String address) {
    return failedFuture(CapstanException.of(code, address + " has failed"));
  }

  private static CapstanException failureOf(CompletableFuture<String> result) {
    return CapstanException.from(assertThrows(CompletionException.class, result::join));
  }
}
