package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static io.capstan.jepsen.e2e.StoredRows.text;
import static io.capstan.jepsen.e2e.StoredRows.value;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.ScanRange;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.e2e.StoredRows.Expiring;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The contents of the two clusters that release 4 stored. The first has three shards, and was
 * killed like that of {@link StoredRelease3}, whose bank, CRDTs and user it also has. The second
 * has one node in each of three regions.
 */
final class StoredRelease4 {
  static final StoredCluster CLUSTER =
      new StoredCluster("/released/format3-a5e6105.packed", "f2eefbf73cf77d66eef5ac772fd01c04", 1);

  static final StoredCluster REGIONS =
      new StoredCluster(
          "/released/format3-a5e6105-regions.packed", "83a070a954cd789a40d823c21f2e28f3", 1);

  /** The file with the session token of the client that wrote the rows. */
  static final String SESSION = "state/capstan/session-600f0c29deb96786";

  /** The file with the token of a session that wrote {@code cart} at a local majority in us. */
  static final String REGIONAL_SESSION = "state/capstan/session-382ad8c568637817";

  /** A time after the backup, at which {@code bank} had one row besides its accounts. */
  static final String ARCHIVED_TIME = "2027-01-03T02:32:53Z";

  /** The end of the feeds' retention, after which their changes are rightly gone. */
  static final Instant FEEDS_END = Instant.parse("2036-12-31T00:00:00Z");

  /** The bookmark of a watch of the prefix (user3), after the first 100 of 150 events. */
  private static final String BOOKMARK = "CcyhKuFtp9iyEAgqEQgHEg0IaxABGQAAYaQ_li0aNVOBfUc";

  /** All keyspaces except {@code carts}, {@code bank}, and those that the consumer writes. */
  static final List<StoredRows> ROWS =
      List.of(
          new StoredRows(
              "strong",
              "3000 bcbe3c6a99dd8412526a623cdfbad53724be74a2d07c54ca803cf67955e2a4aa",
              expiring("01000000000000001200000000", "2035-03-22T02:31:42.056Z")),
          new StoredRows(
              "eventual",
              "3000 ea77fce22a8dfba6ac5b335c77a378fd8d6c703b9a579c8e08d1c04698b29341",
              expiring(
                  "0201a2d963923f0000d1a5a62af8143f52d2eeadbcf34162cc0000000000000002",
                  "2035-03-22T02:31:51.103Z")),
          new StoredRows(
              "orders", "3 64784530a7ba177922440ce0e984190b7111d789d464ac1897397d94a57c075b"),
          new StoredRows(
              "config", "4 366a74df18b80b65b6a186c09b1038ac2c431231ac254409d100999eb5858c06"),
          new StoredRows(
              "etcd", "1 9105cb108afe76b526a2dc6e570579d081e80d93f04ae099c9dd5d899439722d"),
          new StoredRows(
              "flags", "1 d7403e899e2a04f938b0031f278eeeec113852bc160649329e6ad203297e9051"),
          new StoredRows(
              "events", "150 ff56f8a6b61a7479c35cc92183a14bcd5052d3458f7a8f446a933be79932a00f"),
          new StoredRows(
              "timeline", "149 6c3429fc25bef42d7cd71690a4cd9c0ca8eb42a0ec3874cc3d3cfac9960d23e8"));

  private StoredRelease4() {}

  private static Expiring expiring(String version, String end) {
    return new Expiring("expiring", "later", version, Instant.parse(end), false);
  }

  static void assertFeatures(CapstanClient client) {
    assertEquals(3, get(client.admin().latestCluster()).shards().size());
    StoredRelease3.assertCrdts(client);
    StoredRelease3.assertUser(client);
    StoredRelease2.assertHistory(client);
    StoredRelease2.assertLock(client);
    StoredRelease2.assertQueue(client);
    StoredRelease2.assertRegisters(client);
  }

  /** Asserts that the feed has all events of one user, and that the bookmark resumes among them. */
  static void assertFeed(String server) {
    assertEquals(eventsOfUser3(3), watch(server, 15, "--oldest"));
    assertEquals(eventsOfUser3(103), watch(server, 5, "--bookmark=" + BOOKMARK));
  }

  private static List<String> eventsOfUser3(int first) {
    return IntStream.iterate(first, n -> n < 150, n -> n + 10).mapToObj(n -> "event " + n).toList();
  }

  private static List<String> watch(String server, int limit, String start) {
    Shell kv = new Shell();
    Object[] watch = {
      "watch",
      "{user3#}",
      "--prefix",
      "-k",
      "events",
      start,
      "--limit",
      limit,
      "--server",
      server,
      "--timeout",
      "1m",
      "--session",
      "none"
    };
    assertEquals(0, kv.run(watch), kv::err);
    return Pattern.compile("event \\d+").matcher(kv.out()).results().map(m -> m.group()).toList();
  }

  /**
   * Asserts that the consumer handles exactly its 50 remaining changes. It runs in another process,
   * because this module does not depend on capstan-client, which must have been packaged.
   */
  static void assertConsumerContinues(CapstanClient client, String server, Path log)
      throws IOException, InterruptedException {
    Keyspace totals = client.keyspace("totals");
    assertEquals("100", value(totals, "events"));
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process consumer =
        new ProcessBuilder(
                java, "-cp", clientJar(), "src/test/resources/released/Counter.java", server)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      Lab.AWAIT.until(
          () -> "the consumer has caught up",
          Lab.TIMEOUT,
          () -> !consumer.isAlive() || Long.parseLong(value(totals, "events")) >= 150);
      consumer.getOutputStream().close();
      assertEquals(0, consumer.waitFor(), Files.readString(log));
    } finally {
      consumer.destroyForcibly();
    }
    Map<String, String> expected = new TreeMap<>(Map.of("events", "150"));
    IntStream.range(100, 150).forEach(n -> expected.put("event " + n, "1"));
    Map<String, String> found = new TreeMap<>();
    totals
        .with(RequestOptions.DEFAULT.withLevel(Level.STRONG))
        .scan(ScanRange.all())
        .forEachRemaining(row -> found.put(text(row.key()), text(row.value())));
    assertEquals(expected, found);
  }

  private static String clientJar() throws IOException {
    try (Stream<Path> files = Files.list(Path.of("../sdk/capstan-client/target"))) {
      return files
          .map(Path::toString)
          .filter(name -> name.matches(".*[/\\\\]capstan-client-[\\d.]+(-SNAPSHOT)?\\.jar"))
          .findFirst()
          .orElseThrow();
    }
  }
}
