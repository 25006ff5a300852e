package io.capstan.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import io.capstan.runtime.Poll;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests of {@code kv backup} on a bucket, against a single node in this process. */
@Timeout(300)
class S3BackupTest {
  private static final String PREFIX = "é 100%+/";
  private static final String BUCKET = "s3://backups/" + PREFIX;
  private static final String DENIED = LoopbackS3.error("AccessDenied");

  @TempDir private Path root;
  private LoopbackS3 server;
  private TestNode node;
  private CapstanClient client;
  private String address;

  @BeforeEach
  void start() throws IOException {
    server = new LoopbackS3();
    node = new TestNode(root.resolve("n1"));
    node.start("--strong-shards=1");
    address = node.address;
    client = CapstanClient.builder().seeds(address).deadline(Duration.ofMinutes(1)).build();
    // The tests need an SST file that outlives several backups. The STRONG store is flushed often
    // enough to compact at any time, whereas only checkpoints flush the EVENTUAL one.
    client.admin().dropKeyspace("strong").toCompletableFuture().join();
    client
        .keyspaceAsync("eventual")
        .put("key".getBytes(UTF_8), "value".getBytes(UTF_8))
        .toCompletableFuture()
        .join();
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
    server.close();
  }

  @Test
  void aFailedBackupResumesAndRestoresFromTheBucketAndFromACopy() throws IOException {
    server.fail(request -> request.startsWith("PUT") && !manifests().isEmpty(), 403, DENIED);
    backup(2, "create", BUCKET);
    assertTrue(backup(0, "list", BUCKET).contains("interrupted"));
    String uploaded = firstFile();
    server.heal();
    server.requests.clear();

    createAnother();

    assertEquals(1, manifests().size());
    assertEquals(uploaded, firstFile());
    assertFalse(server.requests.contains("PUT " + uploaded));
    server.fail(request -> !request.startsWith("GET"), 403, DENIED); // read-only credentials
    backup(0, "verify", BUCKET);
    server.fail(request -> !request.startsWith("GET"), 507, ""); // a full bucket
    assertTrue(backup(0, "restore", BUCKET, "-k", "eventual", "--as", "a").contains("a: 1 rows"));
    assertTrue(
        backup(0, "restore", copyToDirectory(), "-k", "eventual", "--as", "b")
            .contains("b: 1 rows"));
  }

  @Test
  @Tag("slow")
  void aDelayedProgressUpdateDoesNotReplaceTheFinalManifest() {
    backup(0, "create", BUCKET);
    String manifest = manifests().get(0);
    assertEquals(1, server.requests.stream().filter(("PUT " + manifest)::equals).count());
    // Some services accept only one write per second to a key.
    assertEquals(
        1, server.requests.stream().filter(("PUT " + manifest + ".partial")::equals).count());
    server.objects.put(manifest + ".partial", "outdated".getBytes(UTF_8));

    backup(0, "verify", BUCKET);
    backup(0, "remove", BUCKET, manifest.replace(PREFIX, "").replace(".backup", ""));
    assertEquals(List.of(), manifests());
  }

  @Test
  @Tag("slow")
  void corruptionIsRepairedAndAnOutageIsNotMistakenForIt() {
    backup(0, "create", BUCKET);
    String file = firstFile();
    server.fail(("GET " + file)::equals, 507, "");
    backup(5, "verify", BUCKET);
    server.heal();
    Objects.requireNonNull(server.objects.get(file))[0]++;

    assertTrue(backup(2, "restore", BUCKET, "--replace").contains("is corrupt"));
    assertTrue(server.objects.containsKey(file + ".damaged"));
    assertTrue(backup(3, "verify", BUCKET).contains("is missing"));
    createAnother();
    backup(0, "verify", BUCKET);

    server.fail(("GET " + manifests().get(1))::equals, 507, "");
    backup(5, "remove", BUCKET, manifests().get(0).replace(PREFIX, "").replace(".backup", ""));
    server.heal();
    backup(0, "verify", BUCKET);
  }

  @Test
  @Tag("slow")
  void everyCommandOutlastsTheRetriesOfTheSdk() {
    failSevenTimes("PUT " + PREFIX + "files/");
    backup(0, "create", BUCKET);
    server.truncations.set(7);
    backup(0, "verify", BUCKET);
    failSevenTimes("GET " + firstFile());
    assertTrue(backup(0, "restore", BUCKET, "--replace").contains("retrying"));
    failSevenTimes("DELETE " + firstFile());
    backup(0, "remove", BUCKET, manifests().get(0).replace(PREFIX, "").replace(".backup", ""));
    assertEquals(Map.of(), server.objects);
  }

  @Test
  @Tag("slow")
  void changesAreArchivedWithoutALockAndRestoredFromTheBucketAndFromACopy() throws IOException {
    var orders =
        CreateKeyspaceRequest.newBuilder()
            .setName("orders")
            .setMode(Mode.MODE_STRONG)
            .setFeedRetentionMillis(3_600_000);
    client.admin().createKeyspace(orders.build()).toCompletableFuture().join();
    backup(0, "follow", BUCKET, "--once");
    client.keyspace("orders").put("key".getBytes(UTF_8), "value".getBytes(UTF_8));
    server.requests.clear();
    failSevenTimes("PUT " + PREFIX + "archive/");
    backup(0, "follow", BUCKET, "--once");
    assertFalse(server.requests.stream().anyMatch(request -> request.contains("locks/")));
    assertEquals(
        1, server.objects.keySet().stream().filter(key -> key.endsWith(".segment")).count());

    server.fail(request -> !request.startsWith("GET"), 403, DENIED); // read-only credentials
    backup(0, "verify", BUCKET);
    for (String location : List.of(BUCKET, copyToDirectory())) {
      assertTrue(
          backup(0, "restore", location, "-k", "orders", "--at", "latest", "--replace")
              .contains("orders: 1 rows"));
    }
    server.heal();
    backup(
        0,
        "remove",
        BUCKET,
        "--force",
        manifests().get(0).replace(PREFIX, "").replace(".backup", ""));
    assertEquals(Map.of(), server.objects);
  }

  private void failSevenTimes(String prefix) {
    AtomicInteger left = new AtomicInteger(7);
    server.fail(request -> request.startsWith(prefix) && left.getAndDecrement() > 0, 503, "");
  }

  /** Creates a backup in a later second than all earlier ones, so that its ID is new. */
  private void createAnother() {
    long second = Instant.now().getEpochSecond();
    assertTrue(
        Poll.system().until(Duration.ofMinutes(1), () -> Instant.now().getEpochSecond() > second));
    backup(0, "create", BUCKET);
  }

  private List<String> manifests() {
    return server.objects.keySet().stream().filter(key -> key.contains(".backup")).toList();
  }

  /** Returns the key of the first SST file of the oldest backup. */
  private String firstFile() {
    String manifest = new String(server.objects.get(manifests().get(0)), UTF_8);
    return PREFIX + "files/" + manifest.replaceFirst("(?s).*?\\.sst.*?sha256: \"(\\w+).*", "$1");
  }

  private String copyToDirectory() throws IOException {
    Path copy = root.resolve("copy");
    for (Map.Entry<String, byte[]> object : server.objects.entrySet()) {
      Path file = copy.resolve(object.getKey().substring(PREFIX.length()));
      Files.createDirectories(file.getParent());
      Files.write(file, object.getValue());
    }
    return copy.toString();
  }

  /** Runs a subcommand that must exit with {@code code}, and returns all its output. */
  private String backup(int code, String command, String... arguments) {
    var output = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            InputStream.nullInputStream(),
            new Output(output),
            new PrintStream(output, true, UTF_8),
            Terminal.Interactive.NONE,
            Map.of("AWS_ENDPOINT_URL", server.endpoint(), "AWS_REGION", "us-east-1"));
    List<String> words = new ArrayList<>(List.of("backup", command));
    words.addAll(List.of(arguments));
    if (List.of("create", "follow", "restore").contains(command)) {
      words.addAll(List.of("--server", address, "--timeout", "1m"));
    }
    assertEquals(
        code, Kv.run(terminal, words.toArray(String[]::new)), () -> output.toString(UTF_8));
    return output.toString(UTF_8);
  }
}
