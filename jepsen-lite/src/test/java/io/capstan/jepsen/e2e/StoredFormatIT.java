package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.measured;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.ScanRange;
import io.capstan.client.Value;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.session.SessionToken;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * What commit 53c4fc9 stored, in disk format 1: three nodes, two of which were killed, and the
 * session token of who wrote it. Its addresses are part of it, so that the ports are given.
 */
class StoredFormatIT {
  private static final String STORED = "/released/format1-53c4fc9.packed";
  private static final String CLUSTER = "0bec58c6653c202650719229a930e440";
  private static final int PORT = 17_400;
  private static final int BATCH = 500;

  /** Much more than its nodes write before they look whether their logs can be purged. */
  private static final int LARGE_ROWS = 200;

  /** What it was told last of each key that it wrote to, and how far it had read. */
  private static final String SESSION =
      "0100505c691f0aea0195010532e58896ff50bf2e2a0000000209d3f52a2a83e46d01a285f8364e00"
          + "0040662a6a5b7b94167b6dd420d65fe776000000000000000100000002264662183cb20ead01a285"
          + "f837ac000040662a6a5b7b94167b6dd420d65fe7760000000000000005000000027cc4cb9e5c2d13"
          + "7c01a285f845e00000583f9ac13eb20300442fd531f79b5b5300000000000000010000000451089f"
          + "845da23eaf01a285f83683000040662a6a5b7b94167b6dd420d65fe7760000000000000002000000"
          + "04f67d46001731d63b01a285f836d4000040662a6a5b7b94167b6dd420d65fe77600000000000000"
          + "0487d65076";

  /** By keyspace: how many rows, and the SHA-256 of all with their versions and expiries. */
  private static final Map<String, String> ROWS =
      new TreeMap<>(
          Map.of(
              "strong", "3002 b14efb38fc54c6d64ccbf2a619abb706e0bc331f2b52a7c4dea53e9647c58121",
              "eventual", "3001 7e288ccbeb7df6466e562c5327724ad38381b1c8b8204049147a86d94630ccfe",
              "orders", "1 c8bdc180c271d2550132e2121972e57b875120317281860abc9987028f32e452",
              "carts", "1 978b87815e5c67bbaafae08e09437fceaf6f6088c6ff1f8db3decb9ec1756fb0"));

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void whatFormat1HasStoredOpensWholeAndGoesOn() throws IOException {
    ProcessCluster cluster = stored();
    long began = System.nanoTime();
    cluster.start();
    measured(
        "nodes on data of format 1 serve after %d ms",
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began));

    theSessionGoesOn(cluster);
    CapstanClient client = lab.client(cluster.addresses());
    assertEquals(ROWS, rows(client, RequestOptions.DEFAULT, RequestOptions.DEFAULT));
    Lab.awaitAgreement(client);
    for (ServerProcess node : cluster.nodes()) {
      CapstanClient through =
          lab.client(Lab.patientBuilder().seeds(node.address()).prefer(node.id()));
      RequestOptions own = RequestOptions.DEFAULT.withLevel(Level.EVENTUAL);
      assertEquals(ROWS, rows(through, own, own.withQuorum(Quorum.ONE)), node.id());
    }
    itCanGoBackUntilTheUpgradeIsFinished(cluster, client);
    itsRowsGoToANewNode(cluster, client);
    aDeletedRowIsWrittenAgain(client);
    itsLogCanBePurged(cluster, client.keyspace("strong"));
  }

  /** Until then the logs stay whole, and nothing is written that commit 53c4fc9 does not know. */
  private static void itCanGoBackUntilTheUpgradeIsFinished(
      ProcessCluster cluster, CapstanClient client) {
    Keyspace strong = client.keyspace("strong");
    for (int i = 0; i < LARGE_ROWS; i++) {
      strong.put(bytes("large"), new byte[10_000]);
    }
    assertTrue(cluster.nodes().stream().allMatch(StoredFormatIT::hasFirstEntries));
    byte[] none = bytes("no-such-row");
    CapstanException refusal =
        assertThrows(CapstanException.class, () -> strong.touch(none, Duration.ZERO));
    assertEquals(Failure.VERSION_UNSUPPORTED, refusal.failure());

    for (ServerProcess node : cluster.nodes()) {
      client.admin().finishUpgrade(node.id(), List.of()).toCompletableFuture().join();
    }
    assertFalse(strong.touch(none, Duration.ZERO).value().existed());
    strong.delete(bytes("large"));
  }

  /** The cluster takes a new node, and gives its first one up. */
  private static void itsRowsGoToANewNode(ProcessCluster cluster, CapstanClient client) {
    cluster.add(cluster.joining("n4")).start();
    cluster.awaitReady("n4");
    Members members = new Members(client);
    members.swap("n1", "n4");
    members.awaitMoved();
    members.remove("n1");
    assertEquals(ROWS, rows(client, RequestOptions.DEFAULT, RequestOptions.DEFAULT));
    Lab.awaitAgreement(client);
  }

  /** Then the rows alone have what that commit wrote, and a crash of all nodes takes nothing. */
  private static void itsLogCanBePurged(ProcessCluster cluster, Keyspace strong) {
    byte[] large = new byte[10_000];
    Await.system()
        .until(
            () -> "the logs still begin with their first entry",
            Duration.ofMinutes(2),
            () -> {
              strong.put(bytes("large"), large);
              return cluster.nodes().stream().noneMatch(StoredFormatIT::hasFirstEntries);
            });
    cluster.killAll();
    cluster.start();
    assertEquals("logged", text(strong, "while-n3-was-away"));
  }

  /** The log of the metadata is short, and stays. */
  private static boolean hasFirstEntries(ServerProcess node) {
    try (Stream<Path> files = Files.walk(node.plan().data().resolve("raft"))) {
      return files
              .map(file -> String.valueOf(file.getFileName()))
              .filter(name -> name.startsWith("log_0-") || name.equals("log_inprogress_0"))
              .count()
          > 1;
    } catch (IOException | UncheckedIOException changing) {
      return true;
    }
  }

  private ProcessCluster stored() throws IOException {
    ProcessCluster cluster = lab.planned(CLUSTER, 0, Map.of());
    try (InputStream packed = getClass().getResourceAsStream(STORED)) {
      PackedDirectory.unpack(Objects.requireNonNull(packed, STORED), lab.directory(CLUSTER));
    }
    List<NodePlan> plans = new ArrayList<>();
    for (int number = 0; number < 3; number++) {
      NodePlan.Ports ports =
          new NodePlan.Ports(PORT + number, PORT + 100 + number, PORT + 200 + number);
      String id = "n" + (number + 1);
      plans.add(
          new NodePlan(
              id,
              ports,
              lab.directory(CLUSTER).resolve(id).toAbsolutePath(),
              Map.of("cluster-id", CLUSTER, "raft-log-flush-bytes", "64KiB"),
              Optional.empty()));
    }
    String first =
        String.join(",", plans.stream().map(plan -> plan.id() + "=" + plan.address()).toList());
    plans.forEach(plan -> cluster.add(plan.with("initial-nodes", first)));
    return cluster;
  }

  /** Also beside the node that was away when the last row was written. */
  private void theSessionGoesOn(ProcessCluster cluster) {
    SessionToken token = SessionToken.parse(HexFormat.of().parseHex(SESSION));
    for (ServerProcess node : cluster.nodes()) {
      CapstanClient client =
          lab.client(
              Lab.patientBuilder().seeds(cluster.addresses()).prefer(node.id()).session(token));
      assertEquals("logged", text(client.keyspace("strong"), "while-n3-was-away"), node.id());
      assertEquals("hinted", text(client.keyspace("eventual"), "while-n3-was-away"), node.id());
    }
  }

  private static void aDeletedRowIsWrittenAgain(CapstanClient client) {
    for (String name : List.of("strong", "eventual")) {
      Keyspace keyspace = client.keyspace(name);
      assertEquals(Optional.empty(), keyspace.get(bytes("0041")).value(), name);
      keyspace.put(bytes("0041"), bytes("again"));
      assertEquals("again", text(keyspace, "0041"), name);
    }
    Keyspace strong = client.keyspace("strong");
    assertEquals(43, strong.increment(bytes("visits"), 1).value().value());
    assertTrue(
        strong.get(bytes("lives-long")).value().orElseThrow().expiresAt().isPresent(),
        "a row with a life has lost it");
  }

  private static Map<String, String> rows(
      CapstanClient client, RequestOptions strong, RequestOptions eventual) {
    return new TreeMap<>(
        Map.of(
            "strong", rows(client.keyspace("strong").with(strong)),
            "orders", rows(client.keyspace("orders").with(strong)),
            "eventual", rows(client.keyspace("eventual").with(eventual)),
            "carts", rows(client.keyspace("carts").with(eventual))));
  }

  private static String rows(Keyspace keyspace) {
    List<byte[]> keys = new ArrayList<>();
    for (Iterator<Row> rows = keyspace.scan(ScanRange.all()); rows.hasNext(); ) {
      keys.add(rows.next().key());
    }
    MessageDigest sha256 = sha256();
    for (int from = 0; from < keys.size(); from += BATCH) {
      List<byte[]> some = keys.subList(from, Math.min(keys.size(), from + BATCH));
      List<Optional<Value>> values = keyspace.batchGet(some).value();
      for (int i = 0; i < some.size(); i++) {
        sha256.update(bytes(line(some.get(i), values.get(i).orElseThrow())));
      }
    }
    return keys.size() + " " + HexFormat.of().formatHex(sha256.digest());
  }

  private static String line(byte[] key, Value value) {
    return String.join(
            "\t",
            new String(key, UTF_8),
            new String(value.bytes(), UTF_8),
            HexFormat.of().formatHex(value.version()),
            value.expiresAt().map(Instant::toString).orElse("-"))
        + "\n";
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every Java has it", e);
    }
  }

  private static String text(Keyspace keyspace, String key) {
    return new String(keyspace.get(bytes(key)).value().orElseThrow().bytes(), UTF_8);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
