package bench.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import bench.BlockingAdapter;
import bench.Initializer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The adapter for Capstan's HTTP API. Like a load balancer, it sends each request to a random node
 * over a pooled connection.
 *
 * <p>Properties: {@code endpoints} (comma-separated URLs), {@code keyspace}, {@code level} of
 * reads.
 */
public final class HttpAdapter extends BlockingAdapter {
  /** The idle time after which a connection is not reused, because a node may have closed it. */
  private static final long IDLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(20);

  private record Idle(HttpConnection connection, long sinceNanos) {}

  private record Node(URI address, Deque<Idle> pool) {
    HttpConnection borrow() throws IOException {
      for (Idle idle = pool.poll(); idle != null; idle = pool.poll()) {
        if (System.nanoTime() - idle.sinceNanos() < IDLE_NANOS_MAX) {
          return idle.connection();
        }
        idle.connection().close();
      }
      return new HttpConnection(address);
    }

    HttpConnection.Response exchange(String method, String target, byte[] body) throws IOException {
      HttpConnection connection = borrow();
      try {
        HttpConnection.Response response = connection.exchange(method, target, body);
        pool.push(new Idle(connection, System.nanoTime()));
        return response;
      } catch (IOException e) {
        connection.close();
        throw e;
      }
    }
  }

  private final List<Node> nodes = new ArrayList<>();
  private String prefix;
  private String readQuery;

  @Initializer
  @Override
  public void open(Map<String, String> properties) {
    for (String url :
        properties.getOrDefault("endpoints", "http://127.0.0.1:7600").split(",", -1)) {
      nodes.add(new Node(URI.create(url), new ConcurrentLinkedDeque<>()));
    }
    prefix = "/v1/keyspaces/" + properties.getOrDefault("keyspace", "strong") + "/keys/";
    readQuery = "?level=" + properties.getOrDefault("level", "strong");
  }

  @Override
  protected byte @Nullable [] read(byte[] key) {
    HttpConnection.Response response = send("GET", path(key) + readQuery, new byte[0]);
    if (response.status() == 404) {
      return null;
    }
    requireSuccess(response);
    return response.body().getBytes(ISO_8859_1);
  }

  @Override
  protected void write(byte[] key, byte[] value) {
    requireSuccess(send("PUT", path(key), value));
  }

  private String path(byte[] key) {
    return prefix + URLEncoder.encode(new String(key, ISO_8859_1), ISO_8859_1);
  }

  private HttpConnection.Response send(String method, String target, byte[] body) {
    Node node = nodes.get(ThreadLocalRandom.current().nextInt(nodes.size()));
    try {
      return node.exchange(method, target, body);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void requireSuccess(HttpConnection.Response response) {
    if (response.status() != 200) {
      throw new IllegalStateException("status " + response.status() + ": " + response.body());
    }
  }

  @Override
  public void close() {
    nodes.forEach(node -> node.pool().forEach(idle -> idle.connection().close()));
  }
}
