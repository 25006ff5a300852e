package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.ScanRange;
import io.capstan.client.shell.Kv;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A restore that ingests files survives SIGKILL of the shard's leader, and resumes after SIGKILL of
 * the tool.
 */
@Tag("slow")
@Tag("storage")
class KilledRestoreIT {
  private static final int VALUE_BYTES = 64 << 10;

  /** Two files for the shard, and one for most slices. */
  private static final Map<String, Integer> ROWS = Map.of("strong", 1200, "eventual", 400);

  @RegisterExtension final Lab lab = new Lab();

  private final Shell kv = new Shell();

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void aRestoreSurvivesAKilledNodeAndResumesAfterItIsKilled() throws Exception {
    Path backups = backUp();
    ProcessCluster cluster = lab.planned("heir", 3, Map.of());
    cluster.start();
    ServerProcess leader = Lab.leader(cluster, 0);
    Path survivor = cluster.plan(cluster.othersThan(leader.id()).get(0).id()).data();
    Path scratch = Files.createDirectories(lab.directory("scratch"));
    List<String> words =
        List.of(
            "backup",
            "restore",
            backups.toString(),
            "--server",
            String.join(",", cluster.addresses()),
            "--timeout",
            "1m",
            "--temp-dir",
            scratch.toString());
    Process tool =
        new ProcessBuilder(ServerJvm.ofThisProcess().command(Kv.class.getName(), words))
            .redirectErrorStream(true)
            .redirectOutput(scratch.resolve("output").toFile())
            .start();
    AutoCloseable unused = lab.closing(tool::destroyForcibly);

    awaitFiles(tool, survivor, ".summary", 1);
    leader.kill();
    awaitFiles(tool, survivor, "complete", 10);
    assertEquals(
        137, tool.destroyForcibly().waitFor(), Files.readString(scratch.resolve("output")));
    leader.start();
    cluster.awaitReady();

    assertEquals(0, kv.run(words.toArray()), kv::err);
    assertTrue(kv.err().contains("resuming the restore of eventual"), kv::err);
    assertTrue(
        kv.out().contains("strong: 1,200 rows") && kv.out().contains("eventual: 400 rows"),
        kv::out);
    assertArrayEquals(new String[] {"output"}, scratch.toFile().list());

    cluster.killAll();
    cluster.start();
    CapstanClient client = lab.client(cluster.addresses());
    Lab.awaitAgreement(client);
    ROWS.forEach((name, rows) -> assertEquals(rows, checkedRows(client, name), name));
  }

  private Path backUp() {
    ProcessCluster old = lab.cluster(1, Map.of());
    CapstanClient client = lab.client(old.addresses());
    ROWS.forEach((name, rows) -> {
      for (int i = 0; i < rows; i++) {
        byte[] key = ("row" + i).getBytes(UTF_8);
        var unused = get(client.keyspaceAsync(name).put(key, value(key), Duration.ofHours(2)));
      }
    });
    Path backups = lab.directory("backups");
    assertEquals(
        0, kv.run("backup", "create", backups, "--server", old.addresses().get(0)), kv::err);
    old.killAll();
    return backups;
  }

  private static void awaitFiles(Process tool, Path node, String suffix, int count) {
    Lab.AWAIT.until(
        () -> count + " files of the restore end with " + suffix,
        Lab.TIMEOUT,
        () ->
            !tool.isAlive()
                || children(node.resolve("loads").toFile())
                        .flatMap(KilledRestoreIT::children)
                        .filter(file -> file.getName().endsWith(suffix))
                        .count()
                    >= count);
  }

  private static Stream<File> children(File directory) {
    return Stream.ofNullable(directory.listFiles()).flatMap(Arrays::stream);
  }

  private static int checkedRows(CapstanClient client, String name) {
    int count = 0;
    for (var rows = client.keyspace(name).scan(ScanRange.all()); rows.hasNext(); count++) {
      var row = rows.next();
      assertArrayEquals(value(row.key()), row.value());
      assertTrue(row.expiresAt().isPresent());
    }
    return count;
  }

  private static byte[] value(byte[] key) {
    byte[] value = new byte[VALUE_BYTES];
    new Random(Arrays.hashCode(key)).nextBytes(value);
    return value;
  }
}
