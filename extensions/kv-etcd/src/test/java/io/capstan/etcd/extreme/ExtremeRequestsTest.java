package io.capstan.etcd.extreme;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.capstan.etcd.json.JsonRouteTable;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.frontend.rest.RestRouteTable;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Generated extreme requests for every RPC and HTTP route, against a node with a small heap.
 *
 * <p>{@code -Dcapstan.extreme.seeds=1..20} selects the seeds, {@code -Dcapstan.extreme.only=REGEX}
 * the methods and routes, and {@code -Dcapstan.extreme.classpath} another build of the server.
 */
@Tag("slow")
@Tag("extreme")
class ExtremeRequestsTest {
  /** The time within which every request must be served or refused. */
  static final Duration TIMEOUT = Duration.ofSeconds(15);

  private static final Pattern ONLY =
      Pattern.compile(System.getProperty("capstan.extreme.only", ""));

  /** The number of consecutive seeds in which every method that carries values gets one burst. */
  private static final int BURST_CYCLE = 7;

  private final List<String> problems = new CopyOnWriteArrayList<>();
  private volatile String current = "";

  @Test
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void theNodeAnswersEveryRequestAndKeepsServingOthers(@TempDir Path directory) throws Exception {
    String[] seeds = System.getProperty("capstan.extreme.seeds", "1..2").split("\\.\\.", -1);
    ScheduledExecutorService bystander = Threads.scheduler("bystander");
    try (var node = new SmallNode(directory)) {
      node.fill();
      var unused =
          bystander.scheduleWithFixedDelay(() -> putSmall(node), 0, 50, TimeUnit.MILLISECONDS);
      for (int seed = Integer.parseInt(seeds[0]);
          seed <= Integer.parseInt(seeds[seeds.length - 1]);
          seed++) {
        callEveryMethod(node, seed);
        requestEveryRoute(node, seed);
        if (seed % BURST_CYCLE == 2 && ONLY.matcher("all ports").find()) {
          run(
              node,
              "seed " + seed + ", bursts on all ports at once",
              () -> AllPortsBurst.run(node));
        }
      }
      bystander.shutdown();
      assertTrue(bystander.awaitTermination(1, TimeUnit.MINUTES));
      node.putSmall();
      assertEquals(List.of(), node.memoryErrors());
      assertEquals(List.of(), problems);
    } finally {
      bystander.shutdownNow();
    }
  }

  private void putSmall(SmallNode node) {
    try {
      node.putSmall();
    } catch (StatusRuntimeException e) {
      report("the second client's put failed: " + e.getMessage());
    }
  }

  private void callEveryMethod(SmallNode node, int seed) throws Exception {
    int turn = seed;
    for (Rpc rpc : Rpc.all(node)) {
      String name = rpc.method().getFullMethodName();
      Random random = random(seed, name);
      var messages = new ExtremeMessages(random, node.address());
      boolean burst = rpc.carriesValues() && turn++ % BURST_CYCLE == 0;
      if (!ONLY.matcher(name).find()) {
        continue;
      }
      for (int round = 0; round < rpc.rounds() + (rpc.carriesValues() ? 1 : 0); round++) {
        boolean extreme = round < rpc.rounds();
        ByteString request = messages.next(rpc.requestType(), extreme);
        int copies = burst && !extreme ? Math.min(300, 300_000_000 / (request.size() + 1)) : 1;
        boolean compressed = extreme && random.nextInt(6) == 0;
        run(
            node,
            "seed %d, %d x %s%s %s"
                .formatted(seed, copies, name, compressed ? " (gzip)" : "", messages.description()),
            () ->
                RawClient.call(
                    rpc, request, copies, seed % 2 == 0 ? Math.min(copies, 20) : 1, compressed));
      }
    }
  }

  private void requestEveryRoute(SmallNode node, int seed) throws Exception {
    List<HttpRoute> admin = new ArrayList<>(RestRouteTable.all());
    Stream.of(
            "/",
            "/metrics",
            "/health",
            "/ready",
            "/can-stop",
            "/console/{key}",
            "/api/cluster",
            "/api/requests",
            "/api/keyspaces",
            "/api/playground")
        .map(HttpRoute::page)
        .forEach(admin::add);
    for (String path : List.of("", "/links", "/nodes/{key}")) {
      admin.add(
          new HttpRoute(
              "POST", "/api/playground" + path, List.of(), List.of("value", "level", "session")));
    }
    request(node, seed, node.adminPort, admin);
    List<HttpRoute> etcd = new ArrayList<>(JsonRouteTable.all(method -> fields(node, method)));
    Stream.of("/version", "/health", "/livez", "/readyz").map(HttpRoute::page).forEach(etcd::add);
    request(node, seed, node.etcdPort, etcd);
  }

  private static List<String> fields(SmallNode node, String method) {
    return Rpc.all(node).stream()
        .filter(rpc -> rpc.port() == node.etcdPort && rpc.name().equals(method))
        .flatMap(rpc -> rpc.requestType().getFields().stream())
        .map(FieldDescriptor::getName)
        .toList();
  }

  private void request(SmallNode node, int seed, int port, List<HttpRoute> routes)
      throws Exception {
    int turn = seed;
    for (HttpRoute route : routes) {
      var requests = new ExtremeHttp(random(seed, route.method() + route.template()));
      boolean burst =
          route
                  .template()
                  .matches(
                      ".*/(keys|(keys|touch|counters|sets|maps)/.*|.keyspace.|batch|transact|watch|range|put|txn|leader|observe|playground)")
              && turn++ % BURST_CYCLE == 0;
      if (!ONLY.matcher(route.template()).find()) {
        continue;
      }
      for (int copies : burst ? List.of(1, 150) : List.of(1)) {
        String request = requests.next(route, copies == 1);
        String start = request.substring(0, Math.min(260, request.length())).replace("\r\n", " ");
        run(
            node,
            "seed %d, %d x %d bytes: %s".formatted(seed, copies, request.length(), start),
            () -> RawClient.send(port, request, copies, route.isLongLived()));
      }
    }
  }

  /** Returns a generator of its own for each target, so that a target can be run alone. */
  private static Random random(int seed, String target) {
    return new Random(new SplittableRandom((long) seed << 32 ^ target.hashCode()).nextLong());
  }

  private void run(SmallNode node, String description, Callable<Set<String>> exchange)
      throws Exception {
    current = description;
    long start = Ticker.system().nanos();
    exchange.call().forEach(this::report);
    System.out.printf(
        "%6d ms  %s%n",
        TimeUnit.NANOSECONDS.toMillis(Ticker.system().nanos() - start), description);
    if (!node.isAlive()) {
      throw new AssertionError("the node ended: " + node.memoryErrors() + " " + problems);
    }
  }

  private void report(String problem) {
    System.out.println("PROBLEM " + problem + ", at " + current);
    problems.add("\n" + problem + ", at " + current);
  }
}
