package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.Kv;
import io.capstan.runtime.Poll;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** {@code kv backup follow} in a process of its own, which closing kills. */
final class FollowerProcess implements AutoCloseable {
  private final Process process;
  private final Path log;

  FollowerProcess(Bank bank, Path location, String... flags) throws IOException {
    log = Files.createTempFile(location.getParent(), "follower", ".log");
    List<String> words = new ArrayList<>();
    words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    words.addAll(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    words.add("-Djava.io.tmpdir=" + location.getParent());
    words.addAll(List.of("-cp", System.getProperty("java.class.path"), Kv.class.getName()));
    words.addAll(List.of("backup", "follow", location.toString(), "--timeout", "1m"));
    words.addAll(List.of("--server", String.join(",", bank.addresses)));
    words.addAll(List.of(flags));
    process =
        new ProcessBuilder(words).redirectErrorStream(true).redirectOutput(log.toFile()).start();
  }

  /** Waits until the output has a match of the regular expression, which may span lines. */
  void awaitOutput(String regex) {
    Predicate<String> found = Pattern.compile(regex, Pattern.DOTALL).asPredicate();
    boolean unused =
        Poll.system().until(Await.LONGEST, () -> found.test(output()) || !process.isAlive());
    assertTrue(found.test(output()), () -> regex + " is not in: " + output());
  }

  String output() {
    try {
      return Files.readString(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
