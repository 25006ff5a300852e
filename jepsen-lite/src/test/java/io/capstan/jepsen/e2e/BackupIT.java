package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static io.capstan.jepsen.e2e.Lab.measured;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.Row;
import io.capstan.client.ShardHistory;
import io.capstan.error.Failure;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.history.Event;
import io.capstan.runtime.Threads;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Retention;
import io.capstan.v1.Transaction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A cluster is backed up while clients write, and restored to one with other nodes. */
@Tag("slow")
@Tag("storage")
class BackupIT {
  private static final List<String> KEYSPACES = List.of("strong", "eventual");
  private static final byte[] EXPIRING = "expiring".getBytes(UTF_8);
  private static final byte[] DELETED = "deleted".getBytes(UTF_8);

  @RegisterExtension final Lab lab = new Lab();
  private final Shell kv = new Shell();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void writesAcknowledgedBeforeABackupAreRestored() throws Exception {
    ProcessCluster cluster = lab.cluster(3, Map.of());
    CapstanClient client = lab.client(cluster.addresses());
    for (String name : KEYSPACES) {
      var unused = get(client.keyspaceAsync(name).put(EXPIRING, EXPIRING, Duration.ofHours(2)));
      unused = get(client.keyspaceAsync(name).put(DELETED, DELETED));
      var gone = get(client.keyspaceAsync(name).delete(DELETED));
      assertTrue(gone.value().existed());
    }
    writeRowsWithHistory(client);
    List<Writes> writes =
        KEYSPACES.stream().map(name -> lab.writes(client.keyspaceAsync(name), 16)).toList();
    AtomicBoolean keepRunning = new AtomicBoolean(true);
    CompletableFuture<Void> load = write(writes, keepRunning);
    Lab.AWAIT.until(
        () -> "both keyspaces have rows",
        Lab.TIMEOUT,
        () -> writes.stream().allMatch(each -> each.acknowledged() > 500));

    Path backups = lab.directory("backups");
    run(0, "backup", "create", backups, "--server", cluster.addresses().get(0));
    List<Set<String>> before = writes.stream().map(BackupIT::acknowledged).toList();
    run(0, "backup", "create", backups, "--server", cluster.addresses().get(0), "--json");
    assertTrue(number("new_bytes") < number("bytes"), kv::out);
    keepRunning.set(false);
    get(load);
    cluster.killAll();

    ProcessCluster restored = lab.planned("heir", 5, Map.of());
    restored.start();
    run(0, "backup", "restore", backups, "--server", restored.addresses().get(0));
    CapstanClient reader = lab.client(restored.addresses());
    for (int i = 0; i < KEYSPACES.size(); i++) {
      Map<String, Row> rows =
          Rows.pages(reader.keyspaceAsync(KEYSPACES.get(i))).stream()
              .flatMap(page -> page.rows().stream())
              .collect(Collectors.toMap(row -> new String(row.key(), UTF_8), row -> row));
      Set<String> missing = new HashSet<>(before.get(i));
      missing.removeAll(rows.keySet());
      assertEquals(Set.of(), missing);
      assertTrue(!rows.containsKey("deleted"));
      Row expiring = Objects.requireNonNull(rows.get("expiring"));
      Instant expiry = expiring.expiresAt().orElseThrow();
      Duration left = Duration.between(Instant.now(), expiry);
      assertTrue(left.compareTo(Duration.ofMinutes(121)) < 0, left::toString);
      assertTrue(left.compareTo(Duration.ofMinutes(100)) > 0, left::toString);
    }
    assertTrue(get(reader.cluster()).keyspace("history").orElseThrow().hasHistory());
    assertEquals(
        List.of("kept"),
        Rows.pages(reader.keyspaceAsync("history")).stream()
            .flatMap(page -> page.rows().stream())
            .map(row -> new String(row.key(), UTF_8))
            .toList());
    CapstanClient late =
        lab.client(
            CapstanClient.builder().seeds(restored.addresses()).session(client.session().token()));
    assertEquals(
        Failure.TOKEN_FOREIGN, Lab.failure(late.keyspaceAsync("strong").get(DELETED)).failure());
    measured(
        "backup: %d and %d rows acknowledged before it, all restored to five nodes",
        before.get(0).size(), before.get(1).size());
    assertCorruptBackupIsRefused(backups, restored);
  }

  private static void writeRowsWithHistory(CapstanClient client) {
    Keyspaces.ensure(
        client,
        "history",
        () ->
            client
                .admin()
                .createHistoryKeyspace(
                    "history",
                    Retention.getDefaultInstance(),
                    false,
                    KeyspaceOptions.getDefaultInstance()));
    ShardHistory shard = get(client.keyspaceAsync("history").historyOf(DELETED));
    long lease = get(shard.grant(0, Duration.ofHours(1))).getLease().getLease().getId();
    Transaction.Builder puts = Transaction.newBuilder();
    puts.addThenBuilder().getPutBuilder().setKey(ByteString.copyFromUtf8("kept"));
    puts.addThenBuilder().getPutBuilder().setKey(ByteString.copyFromUtf8("leased")).setLease(lease);
    assertTrue(get(shard.transact(puts.build())).getTransaction().getSucceeded());
  }

  private void assertCorruptBackupIsRefused(Path backups, ProcessCluster restored)
      throws IOException {
    Path victim = largestFileOfTheLatest(backups);
    byte[] bytes = Files.readAllBytes(victim);
    bytes[bytes.length / 2]++;
    Files.write(victim, bytes);

    run(
        2,
        "backup",
        "restore",
        backups,
        "--server",
        restored.addresses().get(0),
        "-k",
        "strong",
        "--as",
        "again");

    assertTrue(kv.err().contains(victim.getFileName().toString()), kv::err);
    assertTrue(kv.err().contains("is corrupt"), kv::err);
    assertTrue(
        get(lab.client(restored.addresses()).cluster()).keyspace("again").isEmpty(),
        "nothing was restored");
  }

  private static Path largestFileOfTheLatest(Path backups) throws IOException {
    List<Path> manifests;
    try (Stream<Path> all = Files.list(backups)) {
      manifests = all.filter(file -> file.toString().endsWith(".backup")).sorted().toList();
    }
    String latest = Files.readString(manifests.get(manifests.size() - 1));
    return Pattern.compile("sha256: \"(\\w+)\"")
        .matcher(latest)
        .results()
        .map(found -> backups.resolve("files").resolve(found.group(1)))
        .max(Comparator.comparingLong(file -> file.toFile().length()))
        .orElseThrow();
  }

  private CompletableFuture<Void> write(List<Writes> writes, AtomicBoolean keepRunning) {
    ExecutorService threads = Threads.fixed("writer", writes.size());
    lab.closing(threads::shutdownNow);
    return CompletableFuture.allOf(
        writes.stream()
            .map(each -> CompletableFuture.runAsync(() -> add(each, keepRunning), threads))
            .toArray(CompletableFuture<?>[]::new));
  }

  private static void add(Writes writes, AtomicBoolean keepRunning) {
    try {
      writes.add(keepRunning::get);
      writes.awaitAll();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static Set<String> acknowledged(Writes writes) {
    return writes.history().stream()
        .filter(event -> event.type() == Event.Type.OK)
        .map(event -> String.valueOf(event.key()))
        .collect(Collectors.toSet());
  }

  private long number(String field) {
    return Long.parseLong(kv.out().replaceAll("(?s).*\"" + field + "\":(\\d+).*", "$1"));
  }

  private void run(int code, Object... words) {
    assertEquals(code, kv.run(words), () -> kv.out() + kv.err());
  }
}
