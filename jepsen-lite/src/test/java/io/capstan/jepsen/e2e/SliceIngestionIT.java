package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.ring.Token;
import io.capstan.runtime.Threads;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kills each side of a rebuild and of a slice move, while clients write to the copied slices. */
@Tag("slow")
@Tag("membership")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class SliceIngestionIT {
  private static final int SLICES = 32;
  private static final int ROWS = 2_000;
  private static final int VALUE_BYTES = 16 << 10;
  private static final int CRDTS = 4;
  private static final int FILE_BYTES_MIN = 256 << 10;
  private static final Duration DEADLINE = Duration.ofSeconds(60);

  @RegisterExtension final Lab lab = new Lab();
  private final SplittableRandom random = new SplittableRandom(1);
  private final List<String> keys =
      IntStream.iterate(0, i -> i + 1)
          .mapToObj(i -> "row" + i)
          .filter(key -> Token.sliceOf(key.getBytes(UTF_8)) < SLICES)
          .limit(ROWS)
          .toList();

  /** The acknowledged state of each key, which is absent after a write of unknown outcome. */
  private final Map<String, Optional<String>> expected = new HashMap<>();

  private final Set<String> elements = new HashSet<>();
  private int rounds;
  private int increments;
  private ProcessCluster cluster;
  private CapstanClient client;
  private Keyspace rows;
  private Crdts crdts;

  @BeforeEach
  void load() {
    cluster =
        lab.cluster(3, Map.of("storage-background-rate", "2MiB", "timeout-request-max", "10s"));
    Shell kv = new Shell();
    String server = cluster.addresses().get(0);
    assertEquals(
        0,
        kv.run(
            "keyspace", "create", "carts", "--mode", "eventual", "--siblings", "--server", server),
        kv::err);
    client = lab.client(Lab.clientBuilder().seeds(cluster.addresses()).deadline(DEADLINE));
    rows = client.keyspace("eventual");
    crdts = lab.closing(new ClientCrdts(cluster.addresses(), "carts"));
    keys.forEach(key -> write(key, Optional.of(text(VALUE_BYTES))));
    keys.subList(0, CRDTS).forEach(key -> crdts.addSibling(key, text(400 << 10)));
  }

  @Test
  void aRebuildResumesAndKeepsAllWrites() throws IOException {
    ServerProcess receiver = cluster.node("n3");
    receiver.kill();
    Lab.delete(store(receiver));
    receiver.start();

    killEachSideUnderLoad(receiver, () -> cluster.awaitReady("n3"));

    assertNothingLost(receiver);
  }

  @Test
  void aMoveResumesAndKeepsAllWrites() {
    ServerProcess receiver = cluster.add(cluster.joining("n4"));
    receiver.start();
    cluster.awaitReady();
    Members members = new Members(client);
    members.swap("n3", "n4");

    killEachSideUnderLoad(
        receiver,
        () ->
            Lab.AWAIT.until(
                () -> "all moves are done",
                Lab.TIMEOUT,
                () -> Lab.get(client.cluster()).movesLeft().none()));

    members.remove("n3");
    assertNothingLost(receiver);
  }

  private void killEachSideUnderLoad(ServerProcess receiver, Runnable awaitEnd) {
    ExecutorService thread = Threads.fixed("writer", 1);
    lab.closing(thread::shutdownNow);
    AtomicBoolean running = new AtomicBoolean(true);
    CompletableFuture<Void> load =
        CompletableFuture.runAsync(
            () -> {
              while (running.get()) {
                writeEachKind();
              }
            },
            thread);
    try {
      awaitFiles(receiver, 2);
      receiver.kill();
      long before = largeFiles(receiver);
      receiver.start();
      awaitFiles(receiver, before + 3);
      ServerProcess source = source().orElseThrow();
      source.kill();
      source.start();
      awaitEnd.run();
      cluster.awaitReady(source.id());
    } finally {
      running.set(false);
    }
    Lab.get(load);
  }

  /** Leaves most of the loaded rows alone, so that the slices stay large. */
  private void writeEachKind() {
    rounds++;
    try {
      write(keys.get(random.nextInt(ROWS / 4)), Optional.of("round " + rounds));
      write(keys.get(random.nextInt(ROWS / 4)), Optional.empty());
      crdts.add(keys.get(rounds % CRDTS), 1);
      increments++;
      crdts.addElement(keys.get(rounds % CRDTS), "" + rounds);
      elements.add("" + rounds);
    } catch (CapstanException | CompletionException noMajority) {
      // The outcome is unknown, and is not checked.
    }
  }

  private void write(String key, Optional<String> value) {
    expected.remove(key);
    byte[] bytes = key.getBytes(UTF_8);
    var unused =
        value.isPresent() ? rows.put(bytes, value.get().getBytes(UTF_8)) : rows.delete(bytes);
    expected.put(key, value);
  }

  private void assertNothingLost(ServerProcess receiver) {
    Lab.awaitAgreement(client);
    expected.forEach((key, value) ->
        assertEquals(
            value,
            rows.get(key.getBytes(UTF_8)).value().map(row -> new String(row.bytes(), UTF_8)),
            key));
    long sum = keys.subList(0, CRDTS).stream().mapToLong(crdts::count).sum();
    assertTrue(0 < increments && increments <= sum && sum <= rounds, sum + " of " + increments);
    keys.subList(0, CRDTS).forEach(key -> elements.removeAll(crdts.elements(key)));
    assertEquals(Set.of(), elements);
    Lab.measured(
        "slice ingestion: %d rounds of writes, %d files", increments, largeFiles(receiver));
  }

  private Optional<ServerProcess> source() {
    return cluster.nodes().stream()
        .filter(node ->
            files(node.plan().data().resolve("copies"))
                .anyMatch(file -> file.getName().startsWith("export-")))
        .findFirst();
  }

  /** Waits for ingested files. Through the writer, all rows would fit in one memtable. */
  private static void awaitFiles(ServerProcess node, long count) {
    Lab.AWAIT.until(
        () -> node.id() + " has ingested " + count + " files",
        Lab.TIMEOUT,
        () -> largeFiles(node) >= count);
  }

  private static long largeFiles(ServerProcess node) {
    return files(store(node))
        .filter(file -> file.getName().endsWith(".sst") && file.length() > FILE_BYTES_MIN)
        .count();
  }

  private static Stream<File> files(Path directory) {
    return Stream.ofNullable(directory.toFile().listFiles()).flatMap(Arrays::stream);
  }

  private static Path store(ServerProcess node) {
    return node.plan().data().resolve("eventual");
  }

  private String text(int length) {
    byte[] bytes = new byte[length / 4 * 3];
    random.nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }
}
