package io.capstan.server.strong.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.Main;
import io.capstan.server.cluster.recovery.offline.NodeRecovery;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The refusal to run with a Ratis for which the hooks were not written. */
@Timeout(60)
class RatisInternalsTest {
  private final String hooksOff = RatisHook.switchedOff().orElse("");

  @TempDir Path directory;

  @AfterEach
  void restoreTheSwitches() {
    System.setProperty(RatisHook.PROPERTY, hooksOff);
  }

  @Test
  void aRenamedMemberStopsTheNodeBeforeItCreatesItsDirectory() throws Exception {
    Class<?> main =
        AlteredRatis.renaming(Set.of(RatisMember.ELECTION_BEGUN)).loadClass(Main.class.getName());
    var create = main.getDeclaredConstructor(Map.class, PrintStream.class, PrintStream.class);
    var run = main.getDeclaredMethod("run", List.class);
    create.setAccessible(true);
    run.setAccessible(true);
    var output = new ByteArrayOutputStream();
    var console = new PrintStream(output, true, UTF_8);
    Path data = directory.resolve("data");

    Object exitCode = run.invoke(create.newInstance(Map.of(), console, console), flags(data));

    assertEquals(
        "capstan: Cannot use this Apache Ratis: it lacks 'ConfAndTerm initElection(Phase)' in"
            + " org.apache.ratis.server.impl.LeaderElection$ServerInterface (for election-guard)."
            + " Use the libraries that came with this release of Capstan, and no other Ratis on the"
            + " class path. To upgrade Ratis, follow docs/internals/ratis.md.",
        output.toString(UTF_8).strip());
    assertEquals(2, exitCode);
    assertFalse(Files.exists(data));
  }

  private static List<String> flags(Path data) {
    return List.of(
        "--cluster-id=test",
        "--node-id=n1",
        "--initial-nodes=n1=127.0.0.1:7400",
        "--replication=1",
        "--directory=" + data);
  }

  @Test
  void anOfflineRecoveryIsRefusedBeforeItReadsTheDirectory() throws Exception {
    var create =
        AlteredRatis.withVersionFiles(List.of())
            .loadClass(NodeRecovery.class.getName())
            .getConstructors()[0];

    var thrown =
        assertThrows(InvocationTargetException.class, () -> create.newInstance(null, directory, 1));

    assertContains("its version is unknown instead of", String.valueOf(thrown.getCause()));
  }

  @Test
  void everyRenamedMemberIsNamed() throws Exception {
    System.setProperty(RatisHook.PROPERTY, "");

    String refusal = refusal(AlteredRatis.renaming(EnumSet.allOf(RatisMember.class)));

    for (RatisMember member : RatisMember.values()) {
      assertContains(member.describe(), refusal);
    }
  }

  @Test
  void oneJarOfAnotherVersionIsRefused() throws Exception {
    List<URL> files = new ArrayList<>(AlteredRatis.originalVersionFiles());
    files.add(Files.writeString(directory.resolve("other"), "version=9.0.0").toUri().toURL());

    assertContains(
        "its version is %1$s and 9.0.0 instead of %1$s".formatted(RatisInternals.VERSION),
        refusal(AlteredRatis.withVersionFiles(files)));
  }

  @Test
  void onlySpeedHooksCanDoWithoutTheirMembers() throws Exception {
    System.setProperty(RatisHook.PROPERTY, "all");

    String refusal = refusal(AlteredRatis.renaming(EnumSet.allOf(RatisMember.class)));

    for (RatisMember member : RatisMember.values()) {
      assertEquals(
          member.hooks().stream().anyMatch(hook -> hook.kind() != RatisHook.Kind.SPEED),
          refusal.contains(member.describe()),
          member.describe());
    }
  }

  @Test
  void aSwitchThatNamesNoSpeedHookIsRefused() {
    for (String value : List.of("al", "true", "election-guard", "all,", "all,inline")) {
      System.setProperty(RatisHook.PROPERTY, value);
      var thrown = assertThrows(IOException.class, RatisInternals::requireSupported, value);
      assertContains("hooksOff is '" + value + "'", String.valueOf(thrown.getMessage()));
    }
  }

  private static String refusal(ClassLoader loader) throws ReflectiveOperationException {
    var check = loader.loadClass(RatisInternals.class.getName()).getMethod("requireSupported");
    return String.valueOf(
        assertThrows(InvocationTargetException.class, () -> check.invoke(null)).getCause());
  }

  private static void assertContains(String part, String text) {
    assertTrue(text.contains(part), text);
  }
}
