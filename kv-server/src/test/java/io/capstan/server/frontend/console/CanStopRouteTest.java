package io.capstan.server.frontend.console;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.frontend.console.playground.Reply;
import io.capstan.stopping.StopVerdict;
import io.capstan.stopping.StopVerdict.Answer;
import io.capstan.stopping.StopVerdict.Risk;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CanStopRouteTest {
  @Test
  void theRouteChecksItsOwnNodeUnlessOthersAreNamed() {
    var route = new CanStopRoute("n1", nodes -> completedFuture(new StopVerdict(nodes, List.of())));
    assertEquals(
        new Reply(200, "{\"answer\":\"yes\",\"nodes\":[\"n1\"],\"quorums\":[]}\n"), get(route, ""));
    assertTrue(get(route, "nodes=n2%2Cn3").json().contains("[\"n2\",\"n3\"]"));
    assertEquals(400, get(route, "node=n2").status(), "a typo must not check another node");
  }

  @Test
  void onlyYesHasASuccessfulStatus() {
    Map.of(Answer.NO, 503, Answer.UNKNOWN, 503, Answer.UNAVOIDABLE, 409)
        .forEach((answer, status) -> {
          var verdict = new StopVerdict(List.of("n1"), List.of(new Risk("shard 0", answer, "")));
          var route = new CanStopRoute("n1", nodes -> completedFuture(verdict));
          assertEquals(status, get(route, "").status());
        });
  }

  @Test
  void concurrentChecksAreLimited() {
    CompletableFuture<StopVerdict> pending = new CompletableFuture<>();
    var route = new CanStopRoute("n1", nodes -> pending);
    for (int i = 0; i < CanStopRoute.CHECKS_MAX; i++) {
      assertFalse(route.get("").toCompletableFuture().isDone());
    }
    assertEquals(503, get(route, "").status());
    pending.complete(new StopVerdict(List.of("n1"), List.of()));
    assertEquals(200, get(route, "").status());
  }

  private static Reply get(CanStopRoute route, String query) {
    return route.get(query).toCompletableFuture().join();
  }
}
