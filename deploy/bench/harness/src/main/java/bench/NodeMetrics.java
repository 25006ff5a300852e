package bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;

/** One reading of the metrics of Capstan's nodes, with a page for each node. */
record NodeMetrics(List<String> pages) {
  private static final int TIMEOUT_MILLIS = 30_000;

  /** Reads the metrics at the URLs of the nodes' admin ports. */
  static NodeMetrics read(List<URI> nodes) throws IOException {
    List<String> pages = new ArrayList<>();
    for (URI node : nodes) {
      URLConnection connection = node.resolve("/metrics").toURL().openConnection(Proxy.NO_PROXY);
      connection.setConnectTimeout(TIMEOUT_MILLIS);
      connection.setReadTimeout(TIMEOUT_MILLIS);
      try (InputStream page = connection.getInputStream()) {
        pages.add(new String(page.readAllBytes(), UTF_8));
      }
    }
    return new NodeMetrics(pages);
  }

  /**
   * Returns the nodes' values of a metric without labels.
   *
   * @throws IllegalStateException if a node lacks the metric
   */
  LongSummaryStatistics of(String metric) {
    return pages.stream().mapToLong(page -> value(page, metric)).summaryStatistics();
  }

  private static long value(String page, String metric) {
    return page.lines()
        .filter(line -> line.startsWith(metric + " "))
        .map(line -> (long) Double.parseDouble(line.substring(metric.length() + 1)))
        .findFirst()
        .orElseThrow(
            () -> new IllegalStateException("a node lacks " + metric + "; measure a later commit"));
  }
}
