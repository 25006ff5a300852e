package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.Grant;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Retention;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.Transaction;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests of {@code kv backup} against a single node in this process. */
@Tag("slow")
@Timeout(300)
class BackupCommandTest {
  private static final String PAST = "20010101T000000Z";
  private static final String FUTURE = "29990101T000000Z";

  /** A revision that is about 70 years ahead of the clock. */
  private static final long AHEAD = 4_000_000_000_000_000L;

  /** The highest number that {@code RaiseVersions} accepts. */
  private static final long RAISE_MAX = (1L << 52) + (1L << 50);

  @TempDir private Path root;
  private TestNode node;
  private CapstanClient client;
  private String address;

  @BeforeEach
  void start() throws IOException {
    node = new TestNode(root.resolve("n1"));
    node.start("--strong-shards=2");
    address = node.address;
    client = CapstanClient.builder().seeds(address).deadline(Duration.ofMinutes(1)).build();
    get(
        client
            .admin()
            .createHistoryKeyspace(
                "locks",
                Retention.newBuilder().setRevisions(100).build(),
                false,
                KeyspaceOptions.getDefaultInstance()));
    nextRevision();
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  @Test
  void retentionKeepsTheNewBackupDespiteFutureDatedOnes() throws IOException {
    run("create");
    BackupRepository backups = BackupRepository.open(new DirectoryStorage(root.resolve("backups")));
    BackupManifest first = backups.readable().get(0);
    backups.write(first.toBuilder().setId(PAST).build());
    backups.write(first.toBuilder().setId(FUTURE).build());
    backups.remove(List.of(first.getId()));

    String warnings = run("create", "--keep", "1");

    assertEquals(2, backups.ids().size(), warnings);
    assertFalse(backups.ids().contains(PAST), warnings);
    assertTrue(warnings.contains("dated in the future: " + FUTURE), warnings);
  }

  @Test
  void replaceContinuesAboveALiveRevisionThatIsAheadOfTheClock() {
    run("create");
    get(client.admin().raiseVersions("locks", AHEAD));
    long live = nextRevision();

    run("restore", "--keyspace", "locks", "--replace");

    long restored = nextRevision();
    assertTrue(restored > live, () -> restored + " follows " + live);
  }

  @Test
  void aBackupWithVersionsAboveTheLimitIsRestoredWithAWarning() {
    get(client.admin().raiseVersions("locks", RAISE_MAX));
    run("create");

    String warnings = run("restore", "--keyspace", "locks", "--replace");

    assertTrue(warnings.contains("may be lower than before"), warnings);
    assertTrue(nextRevision() > RAISE_MAX);
  }

  @Test
  void theGrantsOfADroppedKeyspaceAreReportedAndRestoredOnRequest() {
    Grant locks = Grant.newBuilder().setRole(Role.ROLE_WRITE).setKeyspace("locks").build();
    Grant strong = Grant.newBuilder().setRole(Role.ROLE_READ).setKeyspace("strong").build();
    SetUserRequest.Builder shop = SetUserRequest.newBuilder().setName("shop");
    shop.getGrantsBuilder().addGrants(strong).addGrants(locks);
    get(client.admin().setUser(shop.build()));
    run("create");
    get(client.admin().dropKeyspace("locks"));

    String plan = run("restore", "--keyspace", "locks", "--plan");
    assertTrue(plan.contains("shop (write on locks). To grant them, add --users"), plan);
    String warnings = run("restore", "--keyspace", "locks");
    assertTrue(warnings.contains("run: kv user set shop --read strong --write locks"), warnings);
    assertTrue(warnings.contains("shop (write on locks)"), warnings);
    assertEquals(List.of(strong), get(client.admin().users()).get(0).getGrantsList());

    run("restore", "--keyspace", "locks", "--overwrite", "--users");
    assertEquals(List.of(strong, locks), get(client.admin().users()).get(0).getGrantsList());
  }

  /** Writes a row and returns its revision, which is what a lock uses as its fencing token. */
  private long nextRevision() {
    get(client.admin().latestCluster());
    ByteString key = ByteString.copyFromUtf8("key");
    Transaction.Builder put = Transaction.newBuilder();
    put.addThenBuilder().getPutBuilder().setKey(key);
    return get(get(client.keyspaceAsync("locks").historyOf(key.toByteArray()))
            .transact(put.build()))
        .getRevision();
  }

  /** Runs a subcommand that must succeed, and returns its standard error. */
  private String run(String command, String... flags) {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Terminal terminal =
        new Terminal(
            InputStream.nullInputStream(),
            new Output(new ByteArrayOutputStream()),
            new PrintStream(err, true, UTF_8),
            Terminal.Interactive.NONE,
            Map.of());
    List<String> words = new ArrayList<>(List.of(command, root.resolve("backups").toString()));
    words.addAll(List.of(flags));
    words.addAll(List.of("--server", address, "--timeout", "1m"));
    int code = BackupCommand.create(terminal).execute(words.toArray(String[]::new));
    assertEquals(0, code, () -> err.toString(UTF_8));
    return err.toString(UTF_8);
  }

  private static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
