package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.capstan.client.shell.CommandFailed;
import io.capstan.runtime.Threads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * A follower's Prometheus metric. It is computed for each scrape, so it keeps growing if the
 * follower hangs. Thread-safe.
 */
final class ArchiveLag implements AutoCloseable {
  private static final String METRIC = "capstan_backup_archive_lag_seconds";

  private final InstantSource clock;
  private final Map<String, Long> restorableMillis = new ConcurrentSkipListMap<>();
  private final ExecutorService threads = Threads.fixed("backup-metrics", 4);
  private volatile @Nullable HttpServer server;

  ArchiveLag(InstantSource clock) {
    this.clock = clock;
  }

  /** Records the end of a keyspace's window. While that is 0, the lag continues to grow. */
  void record(String keyspace, long millis) {
    if (millis > 0) {
      restorableMillis.put(keyspace, millis);
    }
  }

  /** Sets the keyspaces to report. The lag of a new one starts at 0. */
  void track(Collection<String> keyspaces) {
    restorableMillis.keySet().retainAll(keyspaces);
    keyspaces.forEach(keyspace -> restorableMillis.putIfAbsent(keyspace, clock.millis()));
  }

  String text() {
    var text = new StringBuilder();
    text.append("# HELP " + METRIC + " The age of the latest restorable time.\n");
    text.append("# TYPE " + METRIC + " gauge\n");
    restorableMillis.forEach((keyspace, millis) ->
        text.append(METRIC + "{keyspace=\"")
            .append(keyspace)
            .append("\"} ")
            .append(Math.max(0, clock.millis() - millis) / 1e3)
            .append('\n'));
    return text.toString();
  }

  /** Serves {@code /metrics} at HOST:PORT until this object is closed. */
  void listen(String address) {
    try {
      URI url = URI.create("http://" + address);
      if (url.getHost() == null || url.getPort() <= 0) {
        throw new IllegalArgumentException("it needs a host and a port");
      }
      HttpServer http = HttpServer.create(new InetSocketAddress(url.getHost(), url.getPort()), 0);
      http.createContext("/metrics", this::respond);
      http.setExecutor(threads);
      http.start();
      server = http;
    } catch (IOException | IllegalArgumentException e) {
      throw CommandFailed.usage(
          "--metrics %s cannot be used: %s".formatted(address, e.getMessage()),
          "give a free port of this machine, such as 127.0.0.1:7690");
    }
  }

  private void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = text().getBytes(UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    if (server != null) {
      server.stop(0);
    }
    threads.shutdownNow();
  }
}
