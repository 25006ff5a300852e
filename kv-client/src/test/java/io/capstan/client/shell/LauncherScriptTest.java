package io.capstan.client.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the {@code kv} script with a Java that prints its arguments and writes fake archives. */
final class LauncherScriptTest {
  private static final String JAVA =
      """
      #!/bin/bash
      echo "$@"
      for word; do
        case $word in
          -XX:SharedArchiveFile=new | -XX:AOTCacheOutput=new)
            echo classes >"${word#*=}"
            [ ! -e "$0.fails" ] || exit 1
            ;;
        esac
      done
      """;

  private static final String BUILD =
      """
      echo '[INFO] Building Capstan server 0.1.0-SNAPSHOT        [4/11]'
      echo '[INFO] Building jar: kv.jar'
      mkdir -p deploy/target/dist/lib && touch deploy/target/dist/lib/kv.jar
      """;
  private static final String AWAIT_BACKGROUND_ARCHIVE =
      "while ls cache/capstan/kv-*.lock >/dev/null 2>&1; do sleep 0.1; done";

  @TempDir private Path home;

  @BeforeEach
  void install() throws IOException {
    Files.copy(Path.of("..", "kv"), home.resolve("kv"));
    Files.writeString(Files.createDirectories(home.resolve("lib")).resolve("kv.jar"), "release 2");
    Path java = Files.createDirectories(home.resolve("java").resolve("bin")).resolve("java");
    Files.writeString(java, JAVA);
    assertTrue(java.toFile().setExecutable(true));
    useJava("17.0.1");
  }

  @Test
  void commandsAndNodesUseTheArchive() throws Exception {
    assertFalse(run("./kv version").contains(".jsa"));
    run("./kv archive");
    assertTrue(run("./kv version").startsWith("-XX:SharedArchiveFile="));
    String server = run("./kv server --port=1");
    assertTrue(server.startsWith("-XX:SharedArchiveFile="), server);
    assertTrue(server.endsWith("io.capstan.server.Main --port=1"), server);
  }

  @Test
  void java25UsesAnAotCache() throws Exception {
    useJava("25.0.1");
    assertTrue(run("./kv archive >/dev/null; ./kv version").startsWith("-XX:AOTCache="));
  }

  @Test
  void aUsersOwnChoiceOfClassSharingReplacesTheArchive() throws Exception {
    useJava("25.0.1");
    run("./kv archive");
    assertFalse(run("JDK_JAVA_OPTIONS=-Xshare:off ./kv server").contains(".jsa"));
    assertFalse(run("KV_JAVA_OPTS=-XX:SharedArchiveFile=own ./kv get key").contains(".jsa"));
  }

  @Test
  void anArchiveOfOtherJarsIsNotUsedEvenIfTheirSizesAndTimesAreEqual() throws Exception {
    run("./kv archive");
    Path jar = home.resolve("lib").resolve("kv.jar");
    FileTime time = Files.getLastModifiedTime(jar);
    Files.setLastModifiedTime(Files.writeString(jar, "release 3"), time);

    assertFalse(run("./kv version").contains(".jsa"));
    assertEquals("1", run("./kv archive >/dev/null; ls archive | wc -l"));
  }

  @Test
  void anArchiveThatCannotBeStoredOnlyCostsTime() throws Exception {
    Files.createFile(home.resolve("archive"));
    Files.createFile(home.resolve("cache"));
    assertTrue(run("./kv archive; echo $?").endsWith("works without an archive\n2"));
    assertTrue(run("./kv get key").endsWith("Kv get key"));
  }

  @Test
  void theOutputOfAFailedTrainingRunIsNotUsed() throws Exception {
    Files.createFile(home.resolve("java").resolve("bin").resolve("java.fails"));
    assertTrue(run("./kv archive; echo $?").endsWith("/log\n2"));
    assertFalse(run("./kv version").contains(".jsa"));
  }

  @Test
  void aGetWritesAMissingArchiveAndDeletesThoseUnusedForAMonth() throws Exception {
    Path cache = Files.createDirectories(home.resolve("cache").resolve("capstan"));
    Path old = lastUsed(cache.resolve("kv-1-1.jsa"), 40);
    Path recent = lastUsed(cache.resolve("kv-2-2.jsa"), 20);
    Path foreign = lastUsed(cache.resolve("other.jsa"), 40);

    run("./kv get key; " + AWAIT_BACKGROUND_ARCHIVE);

    assertTrue(run("./kv version").startsWith("-XX:SharedArchiveFile=" + cache));
    assertTrue(Files.notExists(old));
    assertTrue(Files.exists(recent));
    assertTrue(Files.exists(foreign));
  }

  @Test
  void aBuildShowsEachModuleOnStandardErrorAndTakesOverAnAbandonedLock() throws Exception {
    useCheckout(BUILD);
    String progress =
        run("ln -s $(sh -c 'echo $$') deploy/target/.kv-build-owner; ./kv version 2>&1 >/dev/null");
    assertLinesMatch(
        List.of(
            "kv: building Capstan.*",
            "kv: +\\d+ s +\\[4/11] Capstan server",
            "kv: built in \\d+ s"),
        progress.lines().toList());
    assertEquals("", run("./kv version 2>&1 >/dev/null"));
  }

  @Test
  void concurrentCommandsBuildOnce() throws Exception {
    useCheckout("echo build >>builds; until grep -q waiting log; do sleep 0.1; done; " + BUILD);
    run("./kv version & ./kv version && wait $!");
    assertEquals("build", run("cat builds"));
  }

  /** A leftover lock would block every command once another process has its id. */
  @Test
  void anInterruptedBuildReleasesItsLock() throws Exception {
    useCheckout(
        "until [ -f deploy/target/kv-build.log ]; do sleep 0.1; done; kill $(readlink deploy/target/.kv-build-owner)");
    run("! ./kv version >/dev/null 2>&1");
    assertFalse(Files.isSymbolicLink(home.resolve("deploy/target/.kv-build-owner")));
  }

  @Test
  void aFailedBuildShowsItsErrors() throws Exception {
    useCheckout("echo '[INFO] Scanning'; echo '[ERROR] cannot find symbol'; exit 1");
    assertLinesMatch(
        List.of(
            "kv: building.*",
            "[ERROR] cannot find symbol",
            "kv: the build failed.*",
            ".*/kv-build.log",
            "2"),
        run("./kv version; echo $?").lines().toList());
  }

  @Test
  void theScriptUsesNothingThatMacOsLacks() throws IOException {
    String newerBash =
        "BASHPID|EPOCH|mapfile|readarray|coproc|globstar|(declare|local) -[Aglnu]|wait -n|\\[ -v |&>>|\\|&|;&|\\{\\w+}[<>]|\\$\\{\\w+([,^@]|\\[-)";
    String gnuTools =
        "/proc|\\b(flock|setsid|realpath|nproc|timeout|stat) |readlink -|sed -i|grep -P|date -d|env -C|mv -T| -printf";
    Pattern unportable = Pattern.compile(newerBash + "|" + gnuTools);
    assertEquals(
        List.of(),
        Files.readAllLines(home.resolve("kv")).stream().filter(unportable.asPredicate()).toList());
  }

  /** Turns the distribution into an unbuilt checkout whose Maven runs the given script. */
  private void useCheckout(String maven) throws Exception {
    Files.writeString(home.resolve("mvnw"), "#!/bin/sh\n" + maven + "\n");
    run(
        "chmod +x mvnw; rm -r lib; mkdir -p deploy/target {.,sdk,extensions,testing}/a/src/main; touch {.,a,sdk/a}/pom.xml");
  }

  private void useJava(String version) throws IOException {
    Files.writeString(home.resolve("java").resolve("release"), "JAVA_VERSION=" + version + "\n");
  }

  /** Runs a script that must succeed, and returns what it printed on both streams. */
  private String run(String script) throws Exception {
    Path log = home.resolve("log");
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-c", script)
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("JAVA_HOME", home.resolve("java").toString());
    builder.environment().put("XDG_CACHE_HOME", home.resolve("cache").toString());
    builder.environment().remove("KV_NO_BUILD");
    Process process = builder.start();
    try {
      assertTrue(process.waitFor(2, TimeUnit.MINUTES), script);
    } finally {
      process.destroy();
    }
    String printed = Files.readString(log).strip();
    assertEquals(0, process.exitValue(), printed);
    return printed;
  }

  private static Path lastUsed(Path archive, int daysAgo) throws IOException {
    Files.createFile(archive);
    FileTime time = FileTime.from(Instant.now().minus(Duration.ofDays(daysAgo)));
    Files.getFileAttributeView(archive, BasicFileAttributeView.class).setTimes(time, time, null);
    return archive;
  }
}
