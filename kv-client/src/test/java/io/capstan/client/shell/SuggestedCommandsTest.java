package io.capstan.client.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.output.ShellWords;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SuggestedCommandsTest {
  private final CapturedTerminal terminal = CapturedTerminal.piped();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--server=db:1 | to confirm it: kv keyspace drop list --yes"
            + " | to confirm it: kv keyspace drop --server db:1 list --yes",
        "--dir=my cluster | see kv status and kv logs"
            + " | see kv status --dir 'my cluster' and kv logs --dir 'my cluster'",
        "--dir=a | run: kv keyspace drop app--dir --yes | run: kv keyspace drop --dir a app--dir --yes",
        "--dir=a | see: kv keyspace describe 'my kv status'"
            + " | see: kv keyspace describe --dir a 'my kv status'",
        "--dir=a | use kv up (or name it: --dir DIR) | use kv up --dir a (or name it: --dir DIR)",
        "--dir=a | the nodes' logs (kv logs) aren't long | the nodes' logs (kv logs --dir a) aren't long",
        "--server=db:1 | see: kv index list; or run kv up"
            + " | see: kv index list --server db:1; or run kv up"
      })
  void aSuggestionGetsTheOptionsThatItAccepts(String option, String hint, String expected) {
    assertEquals(expected, after(option, hint));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--json | see: kv keyspace list",
        "--dir=a | see: kv help",
        "--dir=a | its release lacks kv admin usage, and release 2's kv status",
        "--dir=a | run: kv status   with the --server or --dir of another cluster",
        "--dir=a | the key \"see kv status\" was not written by kv export",
        "--dir=a | kv load does not interpret escapes",
        "--dir=a | create one: kv up --regions eu,us --dir OTHER",
        "--dir=a | see: kv keyspace convert --help",
        "--dir=a | kv does not know that; use: kv version",
        "--dir=a | give another one: kv up --host ADDRESS --dir OTHER"
      })
  void otherHintsAreUnchanged(String option, String hint) {
    assertEquals(hint, after(option, hint));
  }

  @Test
  void aFailedCommandRepeatsItsDirectory(@TempDir Path empty) {
    assertEquals(2, Kv.run(terminal.terminal(), "up", "--nodes", "0", "--dir", empty.toString()));
    String suggestion = "kv up --dir " + ShellWords.quoted(empty.toString()) + " --nodes 3";
    assertTrue(terminal.err().contains(suggestion), terminal.err());
  }

  @Test
  void aScriptRepeatsTheDirectoryOfItsShell(@TempDir Path empty) {
    String dir = empty.toString();
    assertEquals(2, Kv.run(terminal.terminal(), "shell", "--dir", dir, "-e", "keyspace drop a"));
    String suggestion = "kv keyspace drop --dir " + ShellWords.quoted(dir) + " a --yes";
    assertTrue(terminal.err().contains(suggestion), terminal.err());
  }

  private String after(String option, String hint) {
    var parsed = Kv.commandLine(terminal.terminal(), "get").parseArgs("get", "key", option);
    Terminal own = terminal.terminal();
    own.suggestions().adopt(parsed.subcommand());
    return own.advice(hint);
  }
}
