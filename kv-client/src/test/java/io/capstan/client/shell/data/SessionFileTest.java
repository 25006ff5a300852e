package io.capstan.client.shell.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CapturedTerminal;
import io.capstan.client.shell.Terminal;
import io.capstan.session.SessionToken;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SessionFileTest {
  private static final long CLUSTER = SessionToken.fingerprint("a-cluster");
  private static final int PROCESSES = 3;
  private static final int MERGES = 20;

  @TempDir private Path directory;
  private final CapturedTerminal terminal = CapturedTerminal.piped();

  @Test
  void withoutAFileTheSessionIsEmpty() {
    SessionToken token = file().read();
    assertTrue(token.isEmpty());
    assertEquals(CLUSTER, token.clusterFingerprint());
  }

  @Test
  void floorsPersistAcrossRuns() throws IOException {
    file().merge(SessionToken.empty(CLUSTER).withStrong(7, 42));
    assertEquals(42, file().read().strongFloor(7));
  }

  @Test
  void unknownFloorsAreStoredWithARemedy() throws IOException {
    file().merge(SessionToken.empty(CLUSTER).withUnknownFloors());
    assertEquals(SessionToken.READ_STRONG, file().read().strongFloor(7));
    assertTrue(terminal.err().contains("to start a new session: rm "), terminal.err());
  }

  @Test
  void newFloorsAreMergedWithTheStoredOnes() throws IOException {
    file().merge(SessionToken.empty(CLUSTER).withStrong(7, 42).withStrong(8, 1));
    file().merge(SessionToken.empty(CLUSTER).withStrong(7, 10).withStrong(9, 5));
    SessionToken stored = file().read();
    assertEquals(42, stored.strongFloor(7));
    assertEquals(1, stored.strongFloor(8));
    assertEquals(5, stored.strongFloor(9));
  }

  @Test
  void stampsEvictedFromTheFileBindOnlyTheirOwnKeyspace() throws IOException {
    for (int run = 0; run < 3; run++) {
      SessionToken seen = SessionToken.empty(CLUSTER);
      for (int key = 100 * run + 1; key <= 100 * run + 100; key++) {
        seen = seen.withStamp(1, key, new Stamp(HybridTime.ofMillis(key), 1, 2, 3));
      }
      file().merge(seen);
    }
    assertEquals(172, file().read().evictedIn(1).orElseThrow().time().millis());
    assertTrue(file().read().evictedIn(2).isEmpty());
  }

  @Test
  void aRecreatedClusterStartsANewSessionWithANotice() throws IOException {
    SessionToken before = SessionToken.empty(CLUSTER, 1);
    SessionToken now = SessionToken.empty(CLUSTER, 2);
    file(before).merge(before.withStrong(7, 42));
    assertEquals(42, file(before).read().strongFloor(7));
    assertEquals("", terminal.err());

    assertEquals(now, file(now).read());
    assertEquals(
        "kv: earlier runs were with another cluster of the same name; a new session begins\n",
        terminal.err());
    file(now).merge(now.withStrong(7, 3));
    assertEquals(now.withStrong(7, 3), file(now).read());
  }

  @Test
  void aTokenWithoutAnIncarnationRemainsValid() throws IOException {
    file().merge(SessionToken.empty(CLUSTER).withStrong(7, 42));
    SessionToken now = SessionToken.empty(CLUSTER, 2);
    assertEquals(42, file(now).read().strongFloor(7));
    file(now).merge(now.withStrong(8, 1));
    assertEquals(now.withStrong(7, 42).withStrong(8, 1), file(now).read());
  }

  @Test
  void anEmptySessionCreatesNoFile() throws IOException {
    file().merge(SessionToken.empty(0));
    assertFalse(Files.exists(path()));
  }

  @Test
  void aCorruptFileIsReportedAndIgnored() throws IOException {
    file().merge(SessionToken.empty(CLUSTER).withStrong(7, 42));
    byte[] bytes = Files.readAllBytes(path());
    bytes[bytes.length / 2] ^= 4;
    Files.write(path(), bytes);
    assertTrue(file().read().isEmpty());
    assertTrue(terminal.err().contains("rm '" + path() + "'"), terminal.err());
  }

  @Test
  void aCorruptFileIsNotOverwritten() throws IOException {
    byte[] corrupt = {1, 2, 3};
    Files.write(path(), corrupt);
    file().merge(SessionToken.empty(CLUSTER).withStrong(7, 42));
    assertArrayEquals(corrupt, Files.readAllBytes(path()));
  }

  @Test
  void concurrentProcessesLoseNoFloors() throws Exception {
    List<Process> processes = new ArrayList<>();
    for (int i = 0; i < PROCESSES; i++) {
      processes.add(startMerger(i * MERGES));
    }
    for (Process process : processes) {
      assertTrue(process.waitFor(3, TimeUnit.MINUTES));
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      assertEquals(0, process.exitValue(), output);
    }
    SessionToken stored = file().read();
    for (int lineage = 0; lineage < PROCESSES * MERGES; lineage++) {
      assertEquals(lineage + 1, stored.strongFloor(lineage), "lineage " + lineage);
    }
    assertFalse(Files.exists(path().resolveSibling("token.new")));
  }

  /** Starts a separate process, because file locks do not exclude threads of one JVM. */
  private Process startMerger(int firstLineage) throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            Merger.class.getName(),
            path().toString(),
            Integer.toString(firstLineage))
        .redirectErrorStream(true)
        .start();
  }

  /** Merges one floor after the other into a session file. */
  static final class Merger {
    private Merger() {}

    public static void main(String[] args) throws IOException {
      int first = Integer.parseInt(args[1]);
      for (int lineage = first; lineage < first + MERGES; lineage++) {
        new SessionFile(Path.of(args[0]), SessionToken.empty(CLUSTER), Terminal.system())
            .merge(SessionToken.empty(CLUSTER).withStrong(lineage, lineage + 1));
      }
    }
  }

  private SessionFile file() {
    return file(SessionToken.empty(CLUSTER));
  }

  private SessionFile file(SessionToken newSession) {
    return new SessionFile(path(), newSession, terminal.terminal());
  }

  private Path path() {
    return directory.resolve("token");
  }
}
