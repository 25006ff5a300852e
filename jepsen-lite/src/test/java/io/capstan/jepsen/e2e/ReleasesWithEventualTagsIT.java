package io.capstan.jepsen.e2e;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The clients and backup tools of releases 1 to 3, beside an EVENTUAL keyspace with hash tags. */
@Tag("slow")
@Tag("compatibility")
@Timeout(900)
@EnabledOnOs(value = OS.LINUX, disabledReason = "builds releases with GNU tools")
class ReleasesWithEventualTagsIT {
  private static final String FEED = "--keyspace=feed";

  @RegisterExtension final Lab lab = new Lab();

  private String address = "";
  private String session = "";

  @BeforeEach
  void createFeed() {
    address = lab.cluster(1, Map.of()).addresses().get(0);
    session = "--session=" + lab.directory("session");
    current("keyspace", "create", "feed", "--mode=eventual", "--hash-tags");
    current("put", "{ann}1", "hello", FEED, session);
  }

  @Test
  void earlierClientsAreRefusedOnlyInThatKeyspace() throws Exception {
    for (String release : List.of(Releases.FIRST, Releases.SECOND, Releases.THIRD)) {
      assertRefused(release, "put", "{ann}1", "lost", FEED, session);
      assertRefused(release, "get", "{ann}1", FEED, session);
      earlier(release, true, "put", "key", release, "--keyspace=eventual", session);
      assertTrue(current("get", "key", "--keyspace=eventual", session).contains(release));
      assertTrue(current("scan", "{ann}", FEED, session).contains("hello"));
    }
    assertRefused(Releases.THIRD, "scan", "{ann}", FEED, session);
    assertRefused(Releases.THIRD, "watch", "{ann}1", FEED);
  }

  @Test
  void everyToolBacksUpThatKeyspaceAndOnlyTheCurrentOneRestoresIt() throws Exception {
    CapstanClient client = lab.client(List.of(address));
    String backups = lab.directory("backups").toString();
    current("backup", "create", backups);
    for (String release : List.of(Releases.SECOND, Releases.THIRD)) {
      String own = backups + release;
      earlier(release, true, "backup", "create", own);
      assertRefused(release, "backup", "restore", own, FEED, "--as=own-" + release);
      String refusal = earlier(release, false, "backup", "restore", backups, FEED, "--as=other");
      assertTrue(refusal.contains("use a later release"), refusal);
      current("backup", "restore", own, FEED, "--as=from-" + release);
      assertRestored(client, "from-" + release);
      earlier(release, true, "backup", "restore", own, "--keyspace=eventual");
    }
    assertRefused(Releases.THIRD, "backup", "restore", backups + Releases.THIRD, FEED, "--replace");
    current("backup", "restore", backups, FEED, "--as=copy");
    assertRestored(client, "copy");
    assertRestored(client, "feed");
  }

  private void assertRestored(CapstanClient client, String name) {
    Keyspace keyspace = Lab.get(client.admin().latestCluster()).keyspace(name).orElseThrow();
    assertEquals(Mode.MODE_EVENTUAL, keyspace.getMode(), name);
    assertTrue(keyspace.getHashTags(), name);
    assertEquals(0, keyspace.getOptions().getMinWrite(), name);
    assertTrue(current("scan", "{ann}", "--keyspace=" + name, session).contains("hello"), name);
  }

  private void assertRefused(String release, String... words) throws Exception {
    String output = earlier(release, false, words);
    assertTrue(output.contains("upgrade the client"), output);
  }

  private String current(String... words) {
    Shell kv = new Shell();
    assertEquals(0, kv.run(line(words).toArray()), kv::err);
    return kv.out();
  }

  private String earlier(String release, boolean succeeds, String... words) throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> line = line(words);
    line.addAll(
        0,
        List.of(
            java,
            "-XX:TieredStopAtLevel=1",
            "-cp",
            Releases.lib(release) + "/*",
            "io.capstan.client.shell.Kv"));
    Path log = lab.directory("kv.log");
    Process kv =
        new ProcessBuilder(line).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      int code = kv.waitFor();
      String output = Files.readString(log);
      assertEquals(succeeds, code == 0, output);
      return output;
    } finally {
      kv.destroyForcibly();
    }
  }

  private List<String> line(String... words) {
    List<String> line = new ArrayList<>(List.of(words));
    line.addAll(List.of("--server=" + address, "--timeout=30s"));
    return line;
  }
}
