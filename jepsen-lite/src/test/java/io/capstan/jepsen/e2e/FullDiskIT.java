package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.measured;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs all nodes of a cluster on one small file system, and fills it. */
@Tag("slow")
@Tag("storage")
class FullDiskIT {
  private static final int DISK_MEBIBYTES = 256;
  private static final long LEFT_FOR_ROWS = 96L << 20;

  /** So far below the reserve of 64 MiB that purging the Raft logs cannot end the refusals. */
  private static final long LEFT_WHEN_FULL = 16L << 20;

  private static final Duration LONG_DEADLINE = Duration.ofSeconds(20);
  private static final int PUTS_MAX = 2_000;
  private static final String VALUE_END = "x".repeat(64 << 10);

  @RegisterExtension final Lab lab = new Lab();

  /** Rows 0 to {@code puts - 1} were acknowledged, and the first ones of them deleted. */
  private int puts;

  private int deleted;

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void aFullDiskRefusesPutsButServesReadsAndDeletesAndLosesNothing() throws IOException {
    SmallDisk disk = disk();
    ProcessCluster cluster = lab.cluster(3, Map.of("interval-disk-check", "100ms"));
    CapstanClient client =
        lab.client(CapstanClient.builder().seeds(cluster.addresses()).deadline(LONG_DEADLINE));
    Keyspace keyspace =
        client.keyspace("strong").with(RequestOptions.DEFAULT.withLevel(Level.STRONG));

    disk.fill(LEFT_FOR_ROWS);
    putUntilRefused(keyspace, disk);
    long freeWhenRefused = disk.freeBytes();
    disk.fill(LEFT_WHEN_FULL);
    assertServes(client);
    assertEquals(Failure.DISK_FULL, refusal(keyspace), "a put on the full disk");

    disk.fill(0);
    assertServes(client);
    assertTrue(cluster.nodes().stream().allMatch(ServerProcess::isAlive), "a node has exited");

    disk.empty();
    Lab.AWAIT.until(() -> "puts are served again", Lab.TIMEOUT, () -> putOne(keyspace));
    assertServes(client);
    cluster.killAll();
    cluster.start();
    assertServes(client);
    measured(
        "full disk: %d puts until DISK_FULL with %d KiB free; reads and deletes served even with"
            + " 0 bytes free; after room was made puts too, and nothing was lost",
        puts, freeWhenRefused >> 10);
  }

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void aReplicaWhoseLogRanOutOfSpaceRecoversWhenSpaceIsFreed() throws IOException {
    SmallDisk disk = disk();
    ProcessCluster cluster = lab.cluster(1, Map.of());
    CapstanClient client =
        lab.client(CapstanClient.builder().seeds(cluster.addresses()).deadline(LONG_DEADLINE));
    Keyspace keyspace = client.keyspace("strong");
    Keyspace hasty = keyspace.with(RequestOptions.DEFAULT.withDeadline(Duration.ofSeconds(2)));
    assertTrue(putOne(keyspace));
    disk.fill(0);
    Lab.AWAIT.until(() -> "a delete fails", Lab.TIMEOUT, () -> !deletesSome(hasty));
    disk.empty();
    Lab.AWAIT.until(() -> "deletes are served again", Lab.TIMEOUT, () -> deletesSome(hasty));
    Lab.AWAIT.until(() -> "puts are served again", Lab.TIMEOUT, () -> putOne(keyspace));
    assertServes(client);
  }

  /** Deletes absent rows, whose long keys fill the log. Returns false if a delete fails. */
  private static boolean deletesSome(Keyspace keyspace) {
    try {
      for (int i = 0; i < 20; i++) {
        var unused = keyspace.delete(new byte[4000]);
      }
      return true;
    } catch (CapstanException refused) {
      return false;
    }
  }

  private SmallDisk disk() throws IOException {
    Optional<SmallDisk> disk = SmallDisk.mount(lab.directory(Lab.CLUSTER), DISK_MEBIBYTES);
    if (disk.isEmpty()) {
      System.out.println("[skipped] FullDiskIT: mounting a small file system needs root");
    }
    assumeTrue(disk.isPresent(), "mounting needs root");
    return lab.closing(disk.get());
  }

  /** Takes away the space that log purges free, because the rows compress to almost nothing. */
  private void putUntilRefused(Keyspace keyspace, SmallDisk disk) throws IOException {
    for (long free = disk.freeBytes(); putOne(keyspace); free = Math.min(free, disk.freeBytes())) {
      disk.fill(free);
      assertTrue(puts < PUTS_MAX, "no put was refused");
    }
    assertTrue(puts > 0, "the first put was refused");
  }

  /** Puts one more row. Returns false if the put was refused with DISK_FULL. */
  private boolean putOne(Keyspace keyspace) {
    try {
      var unused = keyspace.put(key(puts), value(puts).getBytes(UTF_8));
      puts++;
      return true;
    } catch (CapstanException refused) {
      assertEquals(Failure.DISK_FULL, refused.failure(), refused::toString);
      return false;
    }
  }

  private static Failure refusal(Keyspace keyspace) {
    byte[] key = "refused".getBytes(UTF_8);
    return assertThrows(CapstanException.class, () -> keyspace.put(key, key)).failure();
  }

  /** Deletes the first remaining row, and asserts that all other acknowledged rows are present. */
  private void assertServes(CapstanClient client) {
    Keyspace keyspace = client.keyspace("strong");
    var unused = keyspace.delete(key(deleted++));
    RequestOptions strong = RequestOptions.DEFAULT.withLevel(Level.STRONG);
    List<String> expected = IntStream.range(deleted, puts).mapToObj(FullDiskIT::value).toList();
    // Avoids assertEquals, whose failure message would print megabytes.
    List<String> found = Rows.values(client.keyspaceAsync("strong").with(strong));
    assertTrue(expected.equals(found), () -> found.size() + " rows, not " + expected.size());
  }

  private static byte[] key(int number) {
    return "row-%05d".formatted(number).getBytes(UTF_8);
  }

  private static String value(int number) {
    return number + VALUE_END;
  }
}
