package bench.recipes;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The requests that the nodes have served and the log entries that they have proposed, in total.
 */
record ServerCounts(double requests, double entries, double entryBytes) {
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .proxy(HttpClient.Builder.NO_PROXY)
          .build();

  /** Reads the metrics at the URLs of the nodes' admin ports. */
  static ServerCounts read(List<String> nodes) throws IOException, InterruptedException {
    List<String> lines = new ArrayList<>();
    for (String node : nodes) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(node + "/metrics"))
              .timeout(Duration.ofSeconds(30))
              .build();
      HTTP.send(request, HttpResponse.BodyHandlers.ofLines()).body().forEach(lines::add);
    }
    return new ServerCounts(
        sum(lines, "capstan_client_requests_total"),
        sum(lines, "capstan_batch_size_bytes_count"),
        sum(lines, "capstan_batch_size_bytes_sum"));
  }

  private static double sum(List<String> lines, String metric) {
    return lines.stream()
        .filter(line -> line.startsWith(metric))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  ServerCounts perSuccessSince(ServerCounts before, long successes) {
    return new ServerCounts(
        (requests - before.requests) / successes,
        (entries - before.entries) / successes,
        (entryBytes - before.entryBytes) / successes);
  }
}
