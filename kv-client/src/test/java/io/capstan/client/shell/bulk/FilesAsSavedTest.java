package io.capstan.client.shell.bulk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CapturedTerminal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests files as editors and spreadsheets save them. Each must load correctly or report why not.
 */
final class FilesAsSavedTest {
  private static final String CLEAN = "id,name\n1,Müller\n2,\"a,b\"\n3,größe\n";
  private static final String ROWS = "1 = Müller\n2 = a,b\n3 = größe\n";
  private static final String QUOTED =
      """
      "id","name"
      "1","Müller"
      "2","a,b"
      "3","größe"
      """;
  private static final Charset WESTERN = Charset.forName("windows-1252");
  private static final String BOM = "\ufeff";

  private static final String NAMED = "--header --key id --value name";

  @TempDir private Path directory;

  /** A variant of the clean file, with the options needed to read it. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Saved(String name, byte[] bytes, String options) {
    @Override
    public String toString() {
      return name;
    }
  }

  static Stream<Saved> forms() {
    String windows = CLEAN.replace("\n", "\r\n");
    String semicolons = CLEAN.replace(",name", ";name").replaceAll("(?m)^(\\d),", "$1;");
    return Stream.of(
        saved("clean", CLEAN, ""),
        saved("Windows line ends", windows, ""),
        saved("old Mac line ends", CLEAN.replace('\n', '\r'), ""),
        saved("no last line end", CLEAN.stripTrailing(), ""),
        saved("blank lines", CLEAN.replace("3,", "\n3,") + "\n\r\n", ""),
        saved("a byte-order mark", BOM + windows, ""),
        saved("UTF-16 of Windows", BOM + windows, "", StandardCharsets.UTF_16LE),
        saved("UTF-16, big end first", BOM + CLEAN, "", StandardCharsets.UTF_16BE),
        saved("UTF-16 without a mark", CLEAN, "", StandardCharsets.UTF_16LE),
        saved("windows-1252", windows, " --encoding windows-1252", WESTERN),
        saved("a spreadsheet's delimiter", "sep=;\r\n" + semicolons, ""),
        saved("semicolons", semicolons, ""),
        saved("semicolons, as told", semicolons, " --delimiter ;"),
        saved("tabs", semicolons.replace(';', '\t'), ""),
        saved("spaces behind commas", CLEAN.replaceAll("(?m)^(\\w+),", "$1, "), ""),
        saved("all in quotes", QUOTED, ""),
        saved("names in capitals, with blanks", CLEAN.replace("id,name", "ID, Name "), ""),
        saved("rows of delimiters", CLEAN + ",\r\n,\n", ""),
        saved("a line of spaces", CLEAN.replace("2,", "   \n2,"), ""),
        saved("a title above", "Customers\n\n" + CLEAN, " --skip 2"),
        saved("line ends converted twice", CLEAN.replace("\n", "\r\r\n"), ""),
        saved("the end of a text of DOS", windows + "\032", ""),
        saved("UTF-32", BOM + CLEAN, "", Charset.forName("UTF-32LE")),
        saved(
            "UTF-16 of another alphabet",
            "Покупатели\n" + CLEAN,
            " --skip 1",
            StandardCharsets.UTF_16LE),
        saved("single quotes", QUOTED.replace('"', '\''), ""),
        saved("spaces in front of quotes", QUOTED.replace(",\"", ", \""), ""),
        saved("spaces", QUOTED.replaceAll("(?m)^(\"\\w+\"),", "$1 "), ""),
        saved("columns in line", semicolons.replaceAll("(?m)^(\\w+);", "$1   | "), ""),
        saved("invisible characters", CLEAN.replace("id,name", "id\u200b,\u00a0name"), ""),
        new Saved("gzip", gzip(CLEAN.getBytes(StandardCharsets.UTF_8)), ""),
        new Saved("gzip of UTF-16", gzip((BOM + CLEAN).getBytes(StandardCharsets.UTF_16LE)), ""));
  }

  private static Saved saved(String name, String text, String options) {
    return saved(name, text, options, StandardCharsets.UTF_8);
  }

  private static Saved saved(String name, String text, String options, Charset charset) {
    return new Saved(name, text.getBytes(charset), options);
  }

  private static byte[] gzip(byte[] bytes) {
    var packed = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(packed)) {
      gzip.write(bytes);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return packed.toByteArray();
  }

  @ParameterizedTest
  @MethodSource("forms")
  void everyVariantYieldsTheRowsOfTheCleanFile(Saved form) throws IOException {
    CapturedTerminal terminal = dryRun(0, form.bytes(), NAMED + form.options());
    assertEquals(ROWS, terminal.out(), terminal.err());
  }

  @Test
  void textInAnotherEncodingIsRefusedWithAPreview() throws IOException {
    CapturedTerminal terminal = dryRun(2, CLEAN.getBytes(WESTERN), "--key 0");
    assertTrue(terminal.err().contains("line 2 is not UTF-8: it has the byte fc"), terminal.err());
    assertTrue(terminal.err().contains("reads \"1,Müller\""), terminal.err());
    dryRun(0, CLEAN.getBytes(WESTERN), "--key 0 --encoding bytes");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "id,name,name\\n1,a,b\\n | 2 | two columns 'name'",
        "id,name\\n1,1,50\\n | 3 | 3 fields but the header has 2",
        "Customers\\n\\nid,name\\n1,a\\n | 2 | give --skip 2",
        "'' | 2 | the file is empty",
        "number,name\\n1,a\\n | 2 | the header has no column 'id'; it has [number, name]"
      })
  void anInvalidOrMismatchedHeaderIsReported(String text, int exit, String message)
      throws IOException {
    byte[] bytes = text.replace("\\n", "\n").getBytes(StandardCharsets.UTF_8);
    CapturedTerminal terminal = dryRun(exit, bytes, "--header --key id --value name");
    String all = terminal.out() + terminal.err();
    assertTrue(all.contains(message), all);
  }

  @Test
  void aWrongDelimiterIsReportedWithASuggestion() throws IOException {
    CapturedTerminal terminal = dryRun(3, "1;a\n2;b\n".getBytes(WESTERN), "--key 0 --value 1");
    assertTrue(terminal.err().contains("give --delimiter ';'"), terminal.err());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "id,name\\n--,----\\n1,a\\n | 3 | line 2 is rejected: a separator line",
        "id,name\\n1,a\\n(1 row)\\n | 3 | line 3 is rejected: 1 field but the header has 2",
        "id,name\\n1,a\\r2,b\\n | 3 | the line ends of the file are mixed",
        "id,name\\n1,a\\n\ufeff2,b\\n | 3 | a byte-order mark in the middle",
        "id,name\\n1,a\\n1,b\\n | 0 | several lines have the key 1",
        "id,name\\n'1','a'\\n'2','b, c'\\n | 3 | give --quote \"'\"",
        "PK\u0003\u0004,name\\n | 2 | a zip archive, or a workbook",
        "<!DOCTYPE html>\\n | 2 | the file is a web page",
        "\"id,name\\n1,a\\n | 2 | unterminated quote",
        "a\u001b[2J,name\\n | 2 | it has [a\\u001b[2J, name]"
      })
  void suspiciousContentIsReported(String text, int exit, String message) throws IOException {
    byte[] bytes = text.replace("\\n", "\n").replace("\\r", "\r").getBytes(StandardCharsets.UTF_8);
    CapturedTerminal terminal = dryRun(exit, bytes, "--header --key id");
    String all = terminal.out() + terminal.err();
    assertTrue(all.contains(message), all);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1;3,50\\n2;4,20\\n | every line also contains ';'",
        "1\\tC:\\\\dir\\n | does not interpret backslash escapes"
      })
  void aFileWithoutAHeaderMayNeedAnotherDialect(String text, String message) throws IOException {
    String file = text.contains(";") ? "rows.csv" : "rows.tsv";
    String lines = text.replace("\\n", "\n").replace("\\t", "\t");
    CapturedTerminal terminal =
        run(0, Files.writeString(directory.resolve(file), lines), "--key 0 --value 1");
    assertTrue(terminal.err().contains(message), terminal.err());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "id,note\n1,\"a;b\"\n2,\"c;d\"\n",
        "id,note\nk1,v1;x\n",
        "id\nhttp://x/a;b=0\nhttp://x/a;b=1\n",
        "id,note\n1,'tis late\n2,'twas early\n",
        "id\n+\n--\n==\n",
        "id,a,b\n1,x,y\n2,x\n",
        "id,note\n1,C:\\temp\n"
      })
  void ordinaryFilesRaiseNoWarning(String text) throws IOException {
    for (String options : List.of("--header --key id", "--header --key id --value 0")) {
      Path csv = Files.writeString(directory.resolve("rows.csv"), text);
      String message = run(0, csv, options).err();
      assertEquals(1, message.lines().count(), message);
      Path tsv =
          Files.writeString(
              directory.resolve("rows.tsv"), text.replace(',', '\t').replace('"', ' '));
      message = run(0, tsv, options).err();
      assertEquals(1, message.lines().count(), message);
    }
  }

  @Test
  void aPartialColumnNameDoesNotMatch() throws IOException {
    byte[] names = "first name,last name\nAnn M,Lee X\n".getBytes(StandardCharsets.UTF_8);
    String message = dryRun(2, names, "--header --key name").err();
    assertTrue(message.contains("no column 'name'; it has [first name, last name]"), message);
  }

  @Test
  void aMarkdownTableIsParsed() throws IOException {
    String table = "| id | name |\n| --- | --- |\n| 1 | a |\n";
    String rows = dryRun(3, table.getBytes(StandardCharsets.UTF_8), NAMED).out();
    assertEquals("line 2 is rejected: a separator line under the header\n1 = a\n", rows);
  }

  @Test
  void truncatedAndDoublyCompressedFilesAreReported() throws IOException {
    byte[] packed = gzip(CLEAN.getBytes(StandardCharsets.UTF_8));
    byte[] cut = Arrays.copyOf(packed, packed.length - 12);
    assertTrue(dryRun(2, cut, "--key 0").err().contains("is truncated or corrupt"));
    assertTrue(dryRun(2, gzip(packed), "--key 0").err().contains("compressed twice"));
  }

  @Test
  void anEncodingErrorSuggestsTheLikelyEncoding() throws IOException {
    CapturedTerminal terminal = dryRun(2, "1,Z\374rich\n2,a\013b\n".getBytes(WESTERN), "--key 0");
    assertTrue(terminal.err().contains("give --encoding windows-1252"), terminal.err());
    byte[] stray = "1,größe\n".getBytes(StandardCharsets.UTF_8);
    stray[0] = (byte) 0xe9;
    assertTrue(dryRun(2, stray, "--key 0").err().contains("the text around it is UTF-8"));
    byte[] dos = "1,Z\374rich\n".getBytes(Charset.forName("IBM850"));
    assertTrue(dryRun(2, dos, "--key 0").err().contains("give --encoding IBM850"));
  }

  @Test
  void jsonIsReadAsPowerShellSavesItAndFromCompressedInput() {
    String page = BOM + "[\r\n  {\r\n    \"id\":  1,\r\n    \"name\":  \"Müller\"\r\n  }\r\n]\r\n";
    for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE)) {
      var parts = new ByteArrayOutputStream();
      parts.writeBytes(gzip(page.getBytes(charset)));
      parts.writeBytes(gzip(page.replace('1', '2').getBytes(charset)));
      var terminal = CapturedTerminal.reading(parts.toByteArray());
      assertEquals(
          0, terminal.kv("load - --format json --key id --value name --dry-run".split(" ")));
      assertEquals("1 = Müller\n2 = Müller\n", terminal.out());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          csv | a,1/b,2.5/Total,3.50/,/ | --key 0 | 0 | line 3 looks like a line of totals
          csv | id,name/1,a/2,b/Total,/ | --key id --header | 0 | line 4 looks like a line of totals
          csv | Shell,10/BP,20/Total,25/ | --key 0 | 0 |
          csv | 1,Shell/2,BP/4,Total/ | --key 0 | 0 |
          csv | a,bGl2ZQ==/b,MjA= | --key 0 --value 1 | 0 | --base64 value decodes them
          csv | a,bGl2ZQ==/b,MjA= | --key 0 --value 1 --base64 value | 0 |
          csv | Zm9v,1B2M2Y8AsgTpgAmY7PhCfg== | --key 0 --value 1 | 0 |
          csv | a,b | --key 0 --base64 value | 2 | name it with --value
          csv | a,b:c | --key 0 --key 1 --key-separator : | 0 | a:b:c = a,b:c
          csv | a:b,c | --key 0 --key 1 --key-separator : | 3 | give another --key-separator
          jsonl | {'key':'a','flags':0,'value':'on'} | --key key --value value | 0 |
          jsonl | {'id':1,'Items':[{'sizes':{'S':2}}]} | --key id | 0 |
              jsonl | {'id':{'n':1}} | --key id | 0 | --key id.NAME
          jsonl | {'id':'{a}','items':[{'id':1}],'more':true} | --key id | 0 |
          jsonl | {'_id':{'$oid':'a'},'sku':1} | --key sku | 0 |
          json | {'id':1,'v':true} | --key id --value v --base64 value | 3 | not a base64 string
          json | {'data':{'users':[{'id':1}]}} | --key id | 2 | give --records data.users --key id
          json | {'a':[{'id':1}]}/{'error':1} | --key id --records a | 2 | line 2, column 1: the document
          json | [{'id':'é'},{'id':NaN}] | --key id | 3 | line 1, column 13 is rejected
          json | [{'id':1}/ {'id':2}] | --key id | 2 | line 2, column 2: bad JSON
          json | {'id':1/{'id':2}/ | --key id | 3 | 2 = {
          json | {'key':'a','value':'live'} | --from consul | 2 | does not begin like an export
          """)
  void likelyMistakesAreReportedAndOrdinaryDataIsNot(
      String format, String text, String options, int exit, @Nullable String message)
      throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("rows." + format), text.replace('/', '\n').replace('\'', '"'));
    CapturedTerminal terminal = run(exit, file, options);
    String all = terminal.out() + terminal.err();
    assertTrue(message == null ? !all.contains("warning") : all.contains(message), all);
  }

  @Test
  void multiLineJsonIsRejectedWithAHint() throws IOException {
    Path file = Files.writeString(directory.resolve("rows.jsonl"), "{\n  \"id\": 1\n}\n");
    assertTrue(run(3, file, "--key id").out().contains("--format json"));
  }

  @Test
  void aMultiLineTsvFieldRequiresTheQuoteOption() throws IOException {
    byte[] bytes = "id\tname\tcity\n1\t\"An\nna\"\tRome\n".getBytes(StandardCharsets.UTF_8);
    Path file = Files.write(directory.resolve("rows.tsv"), bytes);
    String columns = "--header --key id --value name";
    String lines = run(3, file, columns).out();
    assertEquals(2, lines.lines().filter(line -> line.contains("give --quote")).count(), lines);
    run(0, file, columns + " --quote \"");
  }

  @Test
  void quotesInATsvCauseAWarning() throws IOException {
    byte[] bytes = "1\t\"a\tb\"\n".getBytes(StandardCharsets.UTF_8);
    Path file = Files.write(directory.resolve("rows.tsv"), bytes);
    CapturedTerminal terminal = run(0, file, "--key 0 --value 1");
    assertTrue(terminal.err().contains("give --quote"), terminal.err());
    assertEquals("1 = a\\tb\n", run(0, file, "--key 0 --value 1 --quote \"").out());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "' name' | 1 =  Ann", // exactly as in the header
        "name | 1 = Ann",
        "1 | 1 =  Ann"
      })
  void spacesAfterCommasAreTrimmedOnlyToMatchAColumnName(String column, String row)
      throws IOException {
    Path file = Files.writeString(directory.resolve("rows.csv"), "id, name\n1, Ann\n");
    CapturedTerminal terminal = CapturedTerminal.piped();
    String[] words = {
      "load", file.toString(), "--dry-run", "--header", "--key", "0", "--value", column
    };
    assertEquals(0, terminal.kv(words), terminal.err());
    assertEquals(row + "\n", terminal.out());
  }

  @Test
  void aQuoteInAnUnquotedFieldIsText() throws IOException {
    byte[] bytes = "id,size,note\ntv,19\"\n".getBytes(StandardCharsets.UTF_8);
    assertEquals("tv = 19\"\n", dryRun(0, bytes, "--header --key id --value size").out());
  }

  @Test
  void aTitleAboveJsonLinesIsSkippedToo() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("rows.jsonl"), "Customers\n{\"id\":1,\"name\":\"a\"}\n");
    assertEquals("1 = a\n", run(0, file, "--key id --value name --skip 1").out());
  }

  private CapturedTerminal dryRun(int exit, byte[] bytes, String options) throws IOException {
    return run(exit, Files.write(directory.resolve("rows.csv"), bytes), options);
  }

  private static CapturedTerminal run(int exit, Path file, String options) {
    CapturedTerminal terminal = CapturedTerminal.piped();
    Stream<String> words =
        Stream.concat(
            Stream.of("load", file.toString(), "--dry-run"), Arrays.stream(options.split(" ")));
    List<String> all = words.toList();
    assertEquals(exit, terminal.kv(all.toArray(String[]::new)), () -> all + terminal.err());
    return terminal;
  }
}
