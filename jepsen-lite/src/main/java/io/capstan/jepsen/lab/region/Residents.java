package io.capstan.jepsen.lab.region;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Longs;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.lab.load.Ledger;
import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/** The sessions that never leave the home region. Each exchange is a write and a read. */
record Residents(RegionalCluster cluster) {
  private static final int CALLERS_ON_ONE_KEY = 100;
  private static final Duration LONG_PAUSE = Duration.ofSeconds(2);
  private static final String TOKEN = "Capstan-Session";

  /** Starts every kind of client, and returns the ledger of the small writes. */
  Ledger start(Traffic traffic) {
    Keyspace large = cluster.local(cluster.home());
    traffic.start(
        "outage_1_mib",
        LONG_PAUSE,
        number ->
            Traffic.putAndGet(
                large,
                "large",
                ByteBuffer.allocate(Limits.VALUE_BYTES_MAX).putLong(number).array()));
    traffic.start("outage_one_key", LONG_PAUSE, this::contend);
    traffic.start("outage_new_clients", LONG_PAUSE, this::connect);
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    AtomicReference<String> token = new AtomicReference<>("");
    traffic.start(
        "outage_http",
        Traffic.PAUSE,
        number -> {
          var unused = send(http, token, request().PUT(BodyPublishers.ofString("" + number)));
          Traffic.requireFresh(send(http, token, request()).equals("" + number));
        });
    return traffic.startWriter("outage_small", cluster.local(cluster.home()));
  }

  /** Lets many sessions write and read one key at once. None may see an earlier round. */
  private void contend(long round) {
    byte[] key = "hot".getBytes(UTF_8);
    byte[] value = Longs.toByteArray(round);
    requireAllFresh(
        Stream.generate(() -> cluster.local(cluster.home()).async())
            .limit(CALLERS_ON_ONE_KEY)
            .map(rows ->
                rows.put(key, value)
                    .thenCompose(done -> rows.get(key))
                    .thenApply(
                        read -> read.value().filter(row -> Arrays.equals(row.bytes(), value)))
                    .thenApply(Optional::isPresent)
                    .toCompletableFuture())
            .toList());
  }

  /** Reports a stale read before any failure, because a stall can excuse only the failure. */
  static void requireAllFresh(List<CompletableFuture<Boolean>> reads) {
    reads.forEach(read -> Traffic.requireFresh(read.exceptionally(failure -> true).join()));
    reads.forEach(CompletableFuture::join);
  }

  private void connect(long number) {
    try (CapstanClient client = cluster.newClient(cluster.home())) {
      Traffic.putAndGet(RegionalCluster.local(client), "newcomer", Longs.toByteArray(number));
    }
  }

  /** Starts a request to n1, which is at home and stays up. */
  private HttpRequest.Builder request() {
    String url =
        "http://%s:%d/v1/keyspaces/eventual/keys/http?quorum=local-majority&region=%s"
            .formatted(
                NodePlan.HOST,
                cluster.lab.nodes().node("n1").plan().ports().admin(),
                cluster.home());
    return HttpRequest.newBuilder(URI.create(url)).timeout(Duration.ofSeconds(15));
  }

  private static String send(
      HttpClient http, AtomicReference<String> token, HttpRequest.Builder request) {
    HttpResponse<String> response =
        http.sendAsync(request.header(TOKEN, token.get()).build(), BodyHandlers.ofString())
            .exceptionallyCompose(thrown -> CompletableFuture.failedFuture(translate(thrown)))
            .join();
    if (response.statusCode() != 200) {
      throw CapstanException.of(
          failureOf(response.statusCode()),
          "HTTP " + response.statusCode() + ": " + response.body());
    }
    response.headers().firstValue(TOKEN).ifPresent(token::set);
    return response.body();
  }

  private static Throwable translate(Throwable thrown) {
    return Futures.unwrap(thrown) instanceof HttpTimeoutException
        ? CapstanException.of(Failure.DEADLINE_EXCEEDED, "an HTTP request timed out")
        : thrown;
  }

  /** Tells the statuses that a delay can cause from all others, such as that of a missing row. */
  private static Failure failureOf(int status) {
    return switch (status) {
      case 429 -> Failure.OVERLOADED;
      case 503 -> Failure.UNAVAILABLE;
      case 504 -> Failure.DEADLINE_EXCEEDED;
      default -> Failure.INTERNAL;
    };
  }
}
