package io.capstan.jepsen.store.capstan;

import io.capstan.jepsen.cluster.NodePlan;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Optional;

/** A reader of one server's metrics endpoint. */
record NodeMetrics(NodePlan node, HttpClient http) {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** Returns a metric without labels, or empty if the node does not respond or lacks the metric. */
  Optional<Long> value(String name) {
    String host = node.settings().getOrDefault("listen", NodePlan.HOST);
    URI uri = URI.create("http://" + host + ":" + node.ports().admin() + "/metrics");
    try {
      return http.send(
              HttpRequest.newBuilder(uri).timeout(TIMEOUT).build(), BodyHandlers.ofString())
          .body()
          .lines()
          .filter(line -> line.startsWith(name + " "))
          .map(line -> (long) Double.parseDouble(line.substring(name.length())))
          .findFirst();
    } catch (IOException unreachable) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while asking for metrics", e);
    }
  }
}
