package io.capstan.client.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests scripts whose variables do not select what their authors expect. */
final class MistakenEnvironmentTest {
  @TempDir private Path directory;
  private FakeCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(1);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private static String run(int exit, Map<String, String> environment, String... words) {
    var terminal = CapturedTerminal.within(environment);
    assertEquals(exit, terminal.kv(words), terminal::err);
    return terminal.err();
  }

  private String put(int exit, Map<String, String> environment, String... options) {
    Stream<String> put =
        Stream.of("put", "a", "1", "--session", "none", "--server", cluster.address("n1") + "\r");
    return run(exit, environment, Stream.concat(put, Stream.of(options)).toArray(String[]::new));
  }

  private static void assertContains(String text, String part) {
    assertTrue(text.contains(part), text);
  }

  @Test
  void aVariableThatNamesAnotherServerIsRefused() {
    for (String name : new String[] {"KV_SERVER", "KV_SERVERS", "KV_SEVRER", "KV_SEEDS"}) {
      String error = run(2, Map.of(name, cluster.address("n1")), "status");
      assertContains(error, "kv does not read " + name);
      assertContains(error, "--server");
    }
  }

  @Test
  void aVariableThatNamesAnotherKeyspaceIsRefused() {
    assertContains(put(2, Map.of("KV_KEYSPACE", "k")), "kv does not read KV_KEYSPACE");
    assertNull(cluster.row("a"));
  }

  @Test
  void aVariableThatNamesAnotherLocalClusterIsRefused() throws IOException {
    Files.createFile(directory.resolve("cluster.properties"));
    for (String name : new String[] {"KV_DIR", "KV_HOEM"}) {
      assertContains(run(2, Map.of(name, directory.toString()), "logs"), "KV_HOME");
    }
  }

  @Test
  void variablesThatAgreeOrAreOverriddenOrUnrelatedAreAccepted() {
    var own = Map.of("KV_SERVER", "db:7400", "KV_KEYSPACE", "other", "KV_PORT", "tcp://db:7400");
    assertEquals("", put(0, own, "-k", "k"));
    var agreeing = Map.of("KV_SERVER", "localhost", "KV_DIR", directory.toString());
    assertContains(run(5, agreeing, "status"), "there is no cluster");
    assertEquals("", run(0, own, "version"));
  }

  @Test
  void otherMisspelledOrEmptyVariablesAreWarnedOf() {
    assertContains(put(0, Map.of("KV_TLS_CA_FILE", "ca.crt"), "-k", "k"), "KV_TLS_CA_FILE");
    assertContains(put(0, Map.of("KV_REGOIN", "eu"), "-k", "k"), "did you mean KV_REGION");
    assertContains(run(5, Map.of("KV_HOST", "db"), "status"), "kv does not read KV_HOST");
    assertContains(run(5, Map.of("KV_HOME", ""), "status"), "KV_HOME is empty");
  }

  @Test
  void emptyOptionsAndUrlsAreExplained() {
    assertContains(run(2, Map.of(), "status", "--dir", ""), "--dir is empty");
    assertContains(run(2, Map.of(), "get", "a", "--server", ""), "it is empty");
    assertContains(
        run(2, Map.of(), "get", "a", "--server", "http://db:7400"), "'http://db:7400' is not");
  }

  @Test
  void anErrorShowsInvisibleCharacters() {
    assertContains(run(5, Map.of("KV_HOME", "\uFEFFabsent"), "status"), "\\ufeffabsent");
    assertContains(run(5, Map.of(), "status", "--dir", "absent\r/x"), "absent\\r/x");
  }
}
