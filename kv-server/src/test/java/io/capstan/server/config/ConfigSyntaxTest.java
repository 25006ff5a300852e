package io.capstan.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Configuration as people write it: each form gives the intended value or names its mistake. */
class ConfigSyntaxTest {
  @TempDir Path work;

  private final Map<String, String> environment = new HashMap<>();
  private final List<String> warnings = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "srv/data # the large disk",
        "srv/data\t#large",
        "srv/data ; it's large",
        "srv/data // large",
        "srv/data # was C:\\users",
        "\"srv/data\"",
        "'srv/data'",
        "“srv/data”",
        "„srv/data“",
        "‘srv/data’",
        "\"srv/data\" # \"large\"",
        "srv/data  \r",
        "\u00a0srv/data\u00a0",
        "srv/data\u200b",
        "srv/data\u00a0# large"
      })
  void commentsQuotesAndSpacesAreNotPartOfAPath(String value) throws IOException {
    assertEquals(Path.of("srv/data"), load("directory=" + value).node().directory());
    environment.put("CAPSTAN_DIRECTORY", value);
    assertEquals(Path.of("srv/data"), load("").node().directory());
    assertEquals(List.of(), warnings);
  }

  @Test
  void quotesEscapesAndFlagsKeepACommentMarker() throws IOException {
    assertEquals(Path.of("a # b"), load("directory=\"a # b\" # c").node().directory());
    assertEquals(Path.of("a # b"), load("directory=a \\# b").node().directory());
    assertEquals(Path.of("a # b"), load("", "--directory=a # b").node().directory());
    assertEquals(Path.of("/srv/x"), load("directory = //srv/x").node().directory());
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE", "ISO-8859-1"})
  void everyUsualEncodingIsRead(Charset charset) throws IOException {
    for (String mark : charset.equals(ISO_8859_1) ? List.of("") : List.of("", "\ufeff")) {
      for (String text : List.of("# Zürich\r\nzone=zh\r\n", "zone=zh # Zürich")) {
        assertEquals("zh", load((mark + text).getBytes(charset)).node().zone());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "log-level=DEBUG",
        "Log_Level = Debug",
        "log.level debug",
        "logLevel=debug",
        "--log-level=debug",
        "export CAPSTAN_LOG_LEVEL=\"debug\"",
        "---\nlog-level: 'debug'",
        "; a\n// b\nlog-level\u00a0=\u00a0debug",
        "log–level=debug",
        "log-level=\\\n  debug"
      })
  void keysAndChoicesMayBeSpelledAsInOtherFormats(String file) throws IOException {
    assertEquals(LogConfig.Level.DEBUG, load(file).log().level());
  }

  @ParameterizedTest
  @CsvSource({"True,FALSE", "yes,No", "ON,off", "1,0"})
  void booleansHaveTheUsualWords(String yes, String no) throws IOException {
    assertTrue(load("playground=" + yes).console().playground());
    assertFalse(load("playground=" + no).console().playground());
  }

  @Test
  void unitsAreThoseOfTheKvCommand() throws IOException {
    ServerConfig config = load("storage-block-cache=1GB\nreplace-after=10m");
    assertEquals(1L << 30, config.storage().blockCacheBytes().orElseThrow());
    assertEquals(Duration.ofMinutes(10), config.cluster().replaceAfter());
  }

  @Test
  void aTildeIsTheHomeDirectory() throws IOException {
    environment.put("HOME", work.toString());
    assertEquals(work.resolve("data"), load("directory=~/data").node().directory());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "directory=\"data|closing quote is missing",
        "directory=\"a\"/b|follows the closing quote",
        "directory=data\"|stray quote",
        "directory=data# large|comment",
        "directory=data -- large|comment",
        "directory=disk #2|put the path in quotes",
        "directory=data;|punctuation",
        "directory==data|punctuation",
        "directory=C:\\data|backslash",
        "directory=C:\\\\data|backslash",
        "directory=srv\\users|backslash",
        "`directory=data\\\nzone=a`|joins the next line",
        "`zone=a # b\\\ndirectory=data`|joins the next line",
        "directory=$HOME/data|not expanded",
        "directory=\"a/${ID}\"|not expanded",
        "directory=%DATA%|not expanded",
        "directory=~kv/data|only ~/",
        "directory=file:///data|URL",
        "directory=da\u200bta|invisible",
        "advertise=$HOST|not expanded",
        "port=${PORT}|not expanded",
        "port=7400#a|comment",
        "listen=localhost:7400|without a scheme or port",
        "join=http://localhost:7400|without a scheme",
        "join=a:7400 ; b:7400 ; c:7400|with commas",
        "limit-keyspace-rates=a=5 ; b=6|with commas",
        "advertise=<ip>|one host name",
        "advertise=localhost:|one host name",
        "directory=data-$node|not expanded",
        "`directory=data\\\n  zone: a`|joins the next line",
        "zone=EU|uppercase",
        "[server]|[sections]",
        "`raft:\n  port: 1`|YAML",
        "join: [a:1, b:2]|brackets",
        "{\"port\": 1}|JSON",
        "replace-after=10|unit is missing",
        "replace-after=7d|out of range"
      })
  void anUnclearLineIsRefusedWithItsNumberAndCause(String line, String cause) {
    String message = refusal("# first\n" + line);
    assertTrue(message.contains("capstan.properties:2: ") && message.contains(cause), message);
  }

  @Test
  void aFlagWithoutAValueDoesNotNameADirectory() {
    assertTrue(refusal("", "--directory").contains("the value is missing"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "data # large",
        "\"data\"",
        "'data'",
        "data ; large",
        "data;",
        "\"data",
        "~/data",
        "$HOME/data",
        "C:\\data",
        "disk #2"
      })
  void aNodeKeepsTheDirectoryThatRelease2Derived(String value) throws IOException {
    environment.put("HOME", work.toString());
    Properties release2 = new Properties();
    release2.load(new StringReader("directory=" + value));
    Path derived = withData(release2.getProperty("directory"));
    var unused = withData("data");
    assertEquals(derived, load("directory=" + value).node().directory());
    assertWarned("keeping the directory [" + work.resolve(derived) + "]");

    environment.put("CAPSTAN_DIRECTORY", value);
    assertEquals(withData(value), load("").node().directory());
    assertEquals(Path.of(value), load("", "--directory", value).node().directory());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "srv/data # large",
        "\"srv/data\"",
        "'srv/data' ; large",
        "srv/data # on /dev/sdb1",
        "srv/data // large"
      })
  void correctingTheLineBeforeMovingTheDataIsRefused(String earlier) throws IOException {
    Path old = work.resolve(withData(earlier));
    assertTrue(refusal("directory=srv/data").contains("but [" + old + "] has"));
    assertTrue(refusal("directory=srv/data # edited").contains("but [" + old + "] has"));
    assertEquals(Path.of("srv/dat"), load("directory=srv/dat").node().directory());
    Files.move(old, Files.createDirectories(work.resolve("srv")).resolve("data"));
    assertEquals(Path.of("srv/data"), load("directory=" + earlier).node().directory());
  }

  @ParameterizedTest
  @CsvSource({"data/ # large,data/", "~/data,~/data # edited"})
  void dataBelowATrailingSlashOrATildeIsNotLeftBehind(String earlier, String edited)
      throws IOException {
    environment.put("HOME", work.toString());
    Path old = work.resolve(withData(earlier));
    assertTrue(refusal("directory=" + edited).contains("but [" + old + "] has"));
  }

  @Test
  void anEmptyDirectoryWithTheLiteralNameIsAmbiguousUntilTheOtherHasData() throws IOException {
    Files.createDirectory(work.resolve("data # large"));
    assertTrue(refusal("directory=data # large").contains("put the path in quotes"));
    assertEquals(withData("data"), load("directory=data # large").node().directory());
  }

  @Test
  void aNodeWithDataKeepsOtherValuesThatRelease2Accepted() throws IOException {
    String rates = "limit-keyspace-rates=a=5, #b=3, c=4";
    assertTrue(refusal(rates).contains("comment may be part of the list"));
    var unused = withData("capstan-data");
    assertEquals(4, load(rates).limits().keyspaceRates().get("c"));
    assertWarned("Keeping the literal value");
    assertEquals("ab", load("zone=a\\b").node().zone());
    assertEquals("h", load("advertise=\"h\"").listen().advertisedHost());
  }

  @Test
  void aFileThatExistsUnderItsLiteralNameIsStillUsed() throws IOException {
    environment.put("CAPSTAN_CONFIG", "\"other\"");
    Files.writeString(work.resolve("other"), "zone=intended");
    assertEquals("intended", load("").node().zone());
    Files.writeString(work.resolve("\"other\""), "zone=literal");
    assertEquals("literal", load("").node().zone());
    assertWarned("literal name");
  }

  @Test
  void noOtherDirectoryIsChosenSilently() throws IOException {
    assertEquals(Path.of("b"), load("directory=a\nDIRECTORY=b").node().directory());
    assertWarned(":2 is a duplicate");
    assertEquals(Path.of("b"), load("directory=a", "--directory=b").node().directory());
    assertWarned("--directory overrides it");
    assertEquals(Path.of("a (large)"), load("directory=a (large)").node().directory());
    assertWarned("special characters");
    environment.put("capstan_directory", "a");
    assertEquals(Path.of("capstan-data"), load("").node().directory());
    assertWarned("Rename it to CAPSTAN_DIRECTORY");
  }

  private Path withData(String directory) throws IOException {
    Files.writeString(Files.createDirectories(work.resolve(directory)).resolve("IDENTITY"), "");
    return Path.of(directory);
  }

  private void assertWarned(String part) {
    assertTrue(warnings.size() == 1 && warnings.get(0).contains(part), warnings::toString);
    warnings.clear();
  }

  private String refusal(String file, String... flags) {
    return assertThrows(ConfigException.class, () -> load(file, flags)).toString();
  }

  private ServerConfig load(String file, String... flags) throws IOException {
    return load(file.getBytes(UTF_8), flags);
  }

  private ServerConfig load(byte[] file, String... flags) throws IOException {
    Files.write(work.resolve("capstan.properties"), file);
    List<String> all = new ArrayList<>(List.of(flags));
    all.addAll(List.of("--node-id=n1", "--cluster-id=demo", "--initial-nodes=n1=127.0.0.1:7400"));
    return LoadedConfig.load(all, environment, work, warnings::add).config();
  }
}
