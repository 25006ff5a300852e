package io.capstan.jepsen.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Value;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** A client with its own session and the same connectivity as one node. Confined to one thread. */
final class Side implements AutoCloseable {
  private final String beside;
  private final Set<String> others;
  private final String account;
  private final CapstanClient client;
  private final Ticker ticker = Ticker.system();

  /**
   * Creates the client.
   *
   * @param others the nodes that are unreachable during the partition
   * @param account the key that this client's puts write in the STRONG keyspace
   * @param client a client with the node's connectivity, closed by {@link #close}
   */
  Side(String beside, Set<String> others, String account, CapstanClient client) {
    this.beside = beside;
    this.others = Set.copyOf(others);
    this.account = account;
    this.client = client;
  }

  /** Merges the other client's session token into this client's session. */
  void carryTokenOf(Side other) {
    client.session().merge(other.client.session().token());
  }

  /** Sends one request. The future always completes normally; a failure is in the result. */
  CompletionStage<RequestObservation> ask(Stage stage, DemoRequest request, Duration deadline) {
    boolean cut = stage == Stage.CUT_OFF || stage == Stage.OTHERS;
    Scene scene = new Scene(stage, beside, account, cut ? others : Set.of());
    AsyncKeyspace rows = rows(request, deadline);
    long begun = ticker.nanos();
    CompletionStage<Result> result =
        request.isPut()
            ? put(rows, scene.key(request), stage.value(request.keyspace()))
            : get(rows, scene.key(request));
    return result.thenApply(outcome ->
        new RequestObservation(scene, request, outcome, Duration.ofNanos(ticker.nanos() - begun)));
  }

  /** Reads the row that this side's STRONG puts write, at level STRONG. */
  CompletionStage<Result> ownRow(Duration deadline) {
    return get(rows(DemoRequest.STRONG_GET_STRONG, deadline), account);
  }

  private AsyncKeyspace rows(DemoRequest request, Duration deadline) {
    return client
        .keyspaceAsync(request.keyspace().id())
        .with(request.options(deadline).withReceipt(true));
  }

  private static CompletionStage<Result> put(AsyncKeyspace rows, String key, String value) {
    return rows.put(key.getBytes(UTF_8), value.getBytes(UTF_8))
        .<Result>thenApply(answer -> served(Optional.empty(), answer))
        .exceptionally(Side::failed);
  }

  private static CompletionStage<Result> get(AsyncKeyspace rows, String key) {
    return rows.get(key.getBytes(UTF_8))
        .<Result>thenApply(answer -> served(answer.value().map(Side::text), answer))
        .exceptionally(Side::failed);
  }

  private static String text(Value value) {
    return new String(value.bytes(), UTF_8);
  }

  private static Result served(Optional<String> value, Answer<?> answer) {
    return new Result.Served(value, answer.receipt().orElseThrow());
  }

  private static Result failed(Throwable thrown) {
    CapstanException e = CapstanException.from(thrown);
    return new Result.Failed(e.failure(), e.error().getMessage());
  }

  @Override
  public void close() {
    client.close();
  }
}
