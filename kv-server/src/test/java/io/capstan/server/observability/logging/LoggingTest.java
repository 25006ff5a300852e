package io.capstan.server.observability.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.capstan.server.config.ConfigException;
import io.capstan.server.config.LiveSettings;
import io.capstan.server.config.LogConfig;
import io.capstan.server.config.LogConfig.AuditOutput;
import io.capstan.server.config.LogConfig.Format;
import io.capstan.server.config.LogConfig.Level;
import io.capstan.server.testing.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;

class LoggingTest {
  private static final long SMALL = 1 << 10;

  @TempDir Path temporary;

  private final LoggerContext context = new LoggerContext();
  private Path directory = Path.of("");

  /** Creates a directory whose name has characters that are special in Logback's patterns. */
  @BeforeEach
  void make() throws IOException {
    directory = Files.createDirectory(temporary.resolve("100%25 %d"));
  }

  @AfterEach
  void stop() {
    context.stop();
  }

  @Test
  void anEventIsOneJsonObjectOnALineOfItsOwn() throws IOException {
    configure(Level.INFO, Format.JSON);
    own().info("node {} says \"hello\"\nand more", "n1");
    List<String> lines = lines("capstan.log");
    assertEquals(1, lines.size());
    Map<String, String> event = strings(lines.get(0));
    assertEquals("node n1 says \"hello\"\nand more", event.get("formattedMessage"));
    assertEquals("INFO", event.get("level"));
    assertEquals("io.capstan.server.Example", event.get("loggerName"));
  }

  @Test
  @Tag("slow")
  void aRefusalDoesNotWaitForAHungAuditLog() throws IOException, InterruptedException {
    String file = directory.resolve("audit.log").toString();
    assertEquals(0, new ProcessBuilder("mkfifo", file).start().waitFor());
    try (var unusedReader = new RandomAccessFile(file, "rw")) {
      configure(Level.INFO, Format.JSON);
      String moreThanAPipeHolds = "x".repeat(2 << 20);

      var logged =
          CompletableFuture.runAsync(
              () -> context.getLogger(Audit.LOGGER).warn(moreThanAPipeHolds));

      Await.until("the caller continues", logged::isDone);
    }
  }

  @Test
  void anExceptionStaysInsideItsLine() throws IOException {
    configure(Level.INFO, Format.JSON);
    own().error("broken", new IllegalStateException("why"));
    List<String> lines = lines("capstan.log");
    assertEquals(1, lines.size());
    assertTrue(lines.get(0).contains("IllegalStateException"), lines.get(0));
  }

  @Test
  void theTextFormatIsOneReadableLine() throws IOException {
    configure(Level.INFO, Format.TEXT);
    own().warn("node {} is slow", "n1");
    String line = lines("capstan.log").get(0);
    assertTrue(line.matches("\\d{4}-.*Z WARN +\\[.*] Example node n1 is slow"), line);
  }

  @Test
  void capstanLogsAtTheConfiguredLevelAndLibrariesAtWarn() throws IOException {
    configure(Level.DEBUG, Format.TEXT);
    Logger library = context.getLogger("org.apache.ratis.server");
    own().debug("own debug");
    own().trace("own trace");
    library.info("library info");
    library.warn("library warn");
    String all = String.join("\n", lines("capstan.log"));
    assertTrue(all.contains("own debug") && all.contains("library warn"), all);
    assertFalse(all.contains("own trace") || all.contains("library info"), all);
  }

  @Test
  void overridesAndSlowRequestsAreLoggedAtEveryLevel() throws IOException {
    configure(Level.ERROR, Format.TEXT);

    context.getLogger(LiveSettings.class).info("overriding");
    context.getLogger("io.capstan.slow").warn("slow");

    assertEquals(1, lines("capstan.log").size());
    assertEquals(1, lines("slow.log").size());
  }

  @Test
  void fullFilesAreRotatedAndOnlyTheLatestKept() throws IOException {
    configure(Level.INFO, Format.TEXT);
    for (int i = 0; i < 200; i++) {
      own().info("event {} {}", i, "x".repeat(100));
    }
    assertEquals(
        Set.of(
            "capstan.log",
            "slow.log",
            "audit.log",
            "audit-actions.log",
            "capstan.1.log",
            "capstan.2.log"),
        names());
    try (Stream<Path> files = Files.list(directory)) {
      assertTrue(files.allMatch(file -> size(file) < 2 * SMALL));
    }
    String latest = String.join("\n", lines("capstan.1.log")) + lines("capstan.log");
    assertTrue(latest.contains("event 199 "), latest);
  }

  @Test
  void aDirectoryThatCannotBeWrittenToIsRefused() throws IOException {
    Files.createDirectory(directory.resolve("capstan.log"));
    var refusal = assertThrows(ConfigException.class, () -> configure(Level.INFO, Format.JSON));
    assertTrue(String.valueOf(refusal.getMessage()).contains(directory.toString()));
  }

  @Test
  void refusalsDoNotRotateActionsOut() throws IOException {
    configure(Level.ERROR, Format.TEXT);
    Logger audit = context.getLogger(Audit.LOGGER);
    audit.info("allowed: a grant");
    audit.warn("refused: a read");
    assertEquals(2, lines("audit.log").size());
    String action = lines("audit.log").get(0);

    for (int i = 0; i < 200; i++) {
      audit.warn("refused: {}", "x".repeat(100));
    }

    assertFalse(lines("audit.2.log").contains(action));
    assertEquals(List.of(action), lines("audit-actions.log"));
  }

  @ParameterizedTest
  @CsvSource({"FILE,true,0", "STDOUT,false,2", "BOTH,true,2"})
  void theAuditLogUsesTheConfiguredOutput(AuditOutput output, boolean file, int printed)
      throws IOException {
    PrintStream original = System.out;
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    System.setOut(new PrintStream(out, true, UTF_8));
    try {
      configure(Level.INFO, Format.JSON, output);
      context.getLogger(Audit.LOGGER).info("allowed");
      context.getLogger(Audit.LOGGER).warn("refused");
      own().warn("not audited");
    } finally {
      System.setOut(original);
    }
    List<String> lines = out.toString(UTF_8).lines().toList();
    assertEquals(printed, lines.size());
    for (String line : lines) {
      assertEquals(Audit.LOGGER, strings(line).get("loggerName"));
    }
    assertEquals(file, names().contains("audit.log"));
  }

  private void configure(Level level, Format format) {
    configure(level, format, AuditOutput.FILE);
  }

  private void configure(Level level, Format format, AuditOutput audit) {
    LogConfig config = new LogConfig(level, format, SMALL, 2, Duration.ZERO, audit);
    context.setMDCAdapter(new LogbackMDCAdapter());
    Logging.configure(context, config, directory, Duration.ZERO);
  }

  private Logger own() {
    return context.getLogger("io.capstan.server.Example");
  }

  /** Waits for the appenders, which let a caller continue if a write is slow. */
  private void awaitWrites() {
    for (var logger : context.getLoggerList()) {
      for (var appenders = logger.iteratorForAppenders(); appenders.hasNext(); ) {
        if (appenders.next() instanceof StallTolerantAppender appender) {
          Await.result(appender.drained());
        }
      }
    }
  }

  private List<String> lines(String file) throws IOException {
    awaitWrites();
    return Files.readAllLines(directory.resolve(file));
  }

  private Set<String> names() throws IOException {
    awaitWrites();
    Set<String> names = new TreeSet<>();
    try (Stream<Path> files = Files.list(directory)) {
      files.forEach(file -> names.add(String.valueOf(file.getFileName())));
    }
    return names;
  }

  private static long size(Path file) {
    try {
      return Files.size(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The text fields of the one object in a line. */
  private static Map<String, String> strings(String json) throws IOException {
    Map<String, String> strings = new HashMap<>();
    try (JsonParser parser = new JsonFactory().createParser(json)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token == JsonToken.VALUE_STRING) {
          strings.put(parser.currentName(), parser.getText());
        }
      }
    }
    return strings;
  }
}
