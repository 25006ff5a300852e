package io.capstan.client.shell.bulk.mapping;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CapturedTerminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ColumnsTest {
  @TempDir private Path directory;

  @Test
  void aColumnNamedLineIsReportedAndCanBeSelected() throws IOException {
    for (String name : new String[] {"line", "Line", "\"line\""}) {
      String csv = "id," + name + "\na,red\n";
      assertWarns("a = a,red", "--columns-by name", csv, "csv --header --key id --value line");
      assertQuiet("a = red", csv, "csv --header --key id --value line --columns-by name");
      assertQuiet("a = a,red", csv, "csv --header --key id --columns-by name");
      assertQuiet("a = a,red", csv, "csv --header --key id");
    }
  }

  @Test
  void aMemberNamedLineIsReportedAndCanBeSelected() throws IOException {
    String json = "{\"id\":1,\"line\":2}";
    assertWarns("1 = " + json, "--columns-by name", json, "jsonl --key id --value line");
    assertQuiet("1 = 2", json, "jsonl --key id --value line --columns-by name");
  }

  @Test
  void aNumberThatNamesAnotherColumnIsReportedAndCanBeSelected() throws IOException {
    String csv = "id,0,1\na,b,c\n";
    assertWarns("b = c", "--columns-by number", csv, "csv --header --key 0 --value 1");
    assertQuiet("a = b", csv, "csv --header --key 0 --value 1 --columns-by number");
    assertQuiet("b = c", csv, "csv --header --key 0 --value 1 --columns-by name");
  }

  @Test
  void namesWithOneMeaningAreNotReported() throws IOException {
    assertQuiet("a = b", "0,2024\na,b\n", "csv --header --key 0 --value 2024");
    assertQuiet("a = a,b", "id,name\na,b\n", "csv --header --key id --value line");
    assertQuiet("b = a;b", "id;line\na;b\n", "csv --header --key line");
  }

  @Test
  void aSelectionThatContradictsItsInterpretationIsRefused() throws IOException {
    String csv = "id,name\na,b\n";
    assertTrue(
        load(2, csv, "csv --header --key id --columns-by number").err().contains("as numbers"));
    assertTrue(
        load(2, csv, "csv --header --key 0 --columns-by name").err().contains("no column '0'"));
    assertTrue(load(2, csv, "csv --key 0 --columns-by name").err().contains("--header"));
  }

  @Test
  void checkpointsOfEarlierReleasesStillMatch() {
    assertEquals("--key id --value line", new Columns("id", null, Columns.By.AUTO).text());
  }

  private void assertWarns(String row, String advice, String text, String options)
      throws IOException {
    CapturedTerminal terminal = load(0, text, options);
    assertEquals(row, terminal.out().strip());
    assertTrue(terminal.err().contains(advice), terminal.err());
  }

  private void assertQuiet(String row, String text, String options) throws IOException {
    CapturedTerminal terminal = load(0, text, options);
    assertEquals(row, terminal.out().strip());
    assertFalse(terminal.err().contains("warning"), terminal.err());
  }

  private CapturedTerminal load(int exit, String text, String options) throws IOException {
    Path file = Files.writeString(directory.resolve("rows"), text);
    CapturedTerminal terminal = CapturedTerminal.piped();
    int code = terminal.kv(("load " + file + " --dry-run --format " + options).split(" ", -1));
    assertEquals(exit, code, terminal::err);
    return terminal;
  }
}
