package io.capstan.server.frontend.console;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.frontend.console.playground.Reply;
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.stopping.StopVerdict;
import io.capstan.stopping.StopVerdict.Answer;
import io.capstan.util.JsonWriter;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/**
 * The route {@code /can-stop}, which checks this node or those in the parameter {@code nodes}. The
 * status is 200 for yes, 409 if waiting cannot help, and otherwise 503. Thread-safe.
 */
public final class CanStopRoute {
  /** A check makes every member call every other, and the route needs no credentials. */
  static final int CHECKS_MAX = 16;

  private static final String NODES = "nodes";

  private final String self;
  private final Function<List<String>, CompletionStage<StopVerdict>> check;
  private final Semaphore permits = new Semaphore(CHECKS_MAX);

  public CanStopRoute(String self, Function<List<String>, CompletionStage<StopVerdict>> check) {
    this.self = self;
    this.check = check;
  }

  /** Answers a request with this percent-encoded query. Never fails. */
  CompletionStage<Reply> get(String query) {
    if (!permits.tryAcquire()) {
      return completedFuture(unknown(503, "too many checks are running; try again"));
    }
    return completedFuture(query)
        .thenApply(this::nodes)
        .thenCompose(check)
        .handle((verdict, failure) -> {
          permits.release();
          return failure == null ? reply(verdict) : reply(CapstanException.from(failure));
        });
  }

  private List<String> nodes(String query) {
    Query parameters = Query.parse(query, List.of(NODES));
    return parameters.has(NODES) ? List.of(parameters.text(NODES).split(",", -1)) : List.of(self);
  }

  private static Reply reply(StopVerdict verdict) {
    int status =
        switch (verdict.answer()) {
          case YES -> 200;
          case UNAVOIDABLE -> 409;
          case UNKNOWN, NO -> 503;
        };
    return new Reply(status, JsonWriter.text(verdict::write) + "\n");
  }

  private static Reply reply(CapstanException failure) {
    int status = failure.failure() == Failure.INVALID_ARGUMENT ? 400 : 503;
    return unknown(status, String.valueOf(failure.getMessage()));
  }

  private static Reply unknown(int status, String because) {
    return new Reply(
        status,
        JsonWriter.text(
                json -> json.field("answer", Answer.UNKNOWN.text()).field("because", because))
            + "\n");
  }
}
