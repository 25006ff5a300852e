package io.capstan.client.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class KvTest {
  private static final List<CommandLine> COMMANDS = everyCommand();
  private static final List<String> HELP =
      COMMANDS.stream().map(CommandLine::getUsageMessage).toList();

  @Test
  void theHelpOfEveryCommandMentionsEveryExitCode() {
    for (String help : HELP) {
      for (Exit exit : Exit.values()) {
        assertTrue(
            help.contains(exit.code() + "   " + exit.meaning()), () -> exit + " is not in " + help);
      }
    }
  }

  @Test
  void theHelpGroupsCommandsByPurpose() {
    var terminal = CapturedTerminal.piped();
    assertEquals(0, terminal.kv("--help"));
    String help = terminal.out();
    assertTrue(
        help.matches("(?s).*\nLocal cluster:\n  up .*\nRows:\n  get .*\nOther:.*added-by-test.*"),
        help);
    Kv.builtIns().keySet().forEach(name -> assertTrue(help.contains("\n  " + name), name));
  }

  @Test
  void redisCommandsGetTheirEquivalents() {
    Map.of(
            "ttl k",
            "get KEY --json",
            "GET k",
            "did you mean 'get'?",
            "SET k v",
            "put KEY VALUE",
            "set k v",
            "put KEY VALUE",
            "EXPIRE k 5",
            "touch KEY --ttl")
        .forEach((line, advice) -> {
          var terminal = CapturedTerminal.piped();
          assertEquals(2, terminal.kv(line.split(" ")));
          assertTrue(terminal.err().contains(advice), terminal.err());
        });
  }

  @Test
  void theHelpOfEveryCommandHasExamples() {
    for (String help : HELP) {
      assertTrue(help.contains("Examples:"), help);
    }
  }

  @Test
  void theHelpOfEveryCommandDescribesEveryOption() {
    for (CommandLine command : COMMANDS) {
      for (var option : command.getCommandSpec().options()) {
        assertTrue(
            option.description().length > 0,
            () -> command.getCommandName() + " " + option.longestName());
      }
    }
  }

  @Test
  void noHelpTextHasAnUnexpandedVariable() {
    for (String help : HELP) {
      assertFalse(help.contains("${"), help);
    }
  }

  @Test
  void anUnknownCommandIsAUsageErrorWithASuggestion() {
    var terminal = CapturedTerminal.piped();
    assertEquals(2, terminal.kv("gte", "key"));
    assertEquals(
        "kv: unknown command 'gte'\n    did you mean 'get'? see: kv --help\n", terminal.err());
  }

  @Test
  void theUsualOptionForTheVersionLeadsToItsCommand() {
    var terminal = CapturedTerminal.piped();
    assertEquals(2, terminal.kv("--version"));
    assertTrue(terminal.err().contains("use: kv version"), terminal.err());
  }

  @Test
  void aCommandWithoutACloseMatchGetsNoSuggestion() {
    var terminal = CapturedTerminal.piped();
    assertEquals(2, terminal.kv("keyspace", "frobnicate"));
    assertEquals("kv: unknown command 'frobnicate'\n    see: kv keyspace --help\n", terminal.err());
  }

  @Test
  void anUnknownOptionIsAUsageErrorWithASuggestion() {
    var terminal = CapturedTerminal.piped();
    assertEquals(2, terminal.kv("put", "key", "value", "--recepit"));
    assertTrue(terminal.err().contains("--receipt"), terminal.err());
    assertTrue(terminal.err().contains("kv put --help"), terminal.err());
  }

  @Test
  void aUsageErrorIsAnObjectWhenJsonIsAskedFor() {
    var terminal = CapturedTerminal.piped();
    assertEquals(2, terminal.kv("get", "--json", "--level", "sometimes", "key"));
    assertTrue(terminal.out().startsWith("{\"error\":{\"code\":\"INVALID_ARGUMENT\""));
    assertEquals("", terminal.err());
  }

  @Test
  void withoutACommandTheHelpIsShown() {
    var terminal = CapturedTerminal.piped();
    assertEquals(2, terminal.kv());
    assertTrue(terminal.out().contains("Usage: kv"), terminal.out());
  }

  @Test
  void helpForACommandExitsWithZero() {
    var terminal = CapturedTerminal.piped();
    assertEquals(0, terminal.kv("help", "put"));
    assertTrue(terminal.out().contains("Usage: kv put"), terminal.out());
  }

  @Test
  void helpFindsACommandAtAnyDepth() {
    for (String command : List.of("keyspace alter", "admin node list", "keyspace")) {
      var direct = CapturedTerminal.piped();
      var help = CapturedTerminal.piped();
      assertEquals(0, direct.kv((command + " --help").split(" ", -1)));
      assertEquals(0, help.kv(("help " + command).split(" ", -1)));
      assertEquals(direct.out(), help.out());
    }
  }

  @Test
  void helpForAnUnknownSubcommandSuggestsOne() {
    var terminal = CapturedTerminal.piped();
    assertEquals(2, terminal.kv("help", "keyspace", "altr"));
    assertEquals("", terminal.out());
    assertTrue(terminal.err().contains("unknown command 'altr'"), terminal.err());
    assertTrue(terminal.err().contains("'alter'? see: kv keyspace --help"), terminal.err());
  }

  @Test
  void aPlugInCommandRunsAndIsListedInTheHelp() {
    var terminal = CapturedTerminal.piped();
    assertEquals(3, terminal.kv("added-by-test"));
    assertEquals("added\n", terminal.out());
    terminal.kv("help");
    assertTrue(terminal.out().contains("added-by-test"), terminal.out());
  }

  @Test
  void onlyTheRequestedPlugInCommandIsConstructed() {
    var kv = Kv.commandLine(CapturedTerminal.piped().terminal(), "added-by-test");
    assertEquals(List.of("added-by-test"), List.copyOf(kv.getSubcommands().keySet()));
  }

  @Test
  void onlyTheRequestedBuiltInCommandIsConstructed() {
    var commands = Kv.commandLine(CapturedTerminal.piped().terminal(), "get").getSubcommands();
    assertEquals(List.of("get"), List.copyOf(commands.keySet()));
  }

  @Test
  void anArgumentMayBeginWithAnAtSign() {
    var parsed =
        Kv.commandLine(CapturedTerminal.piped().terminal(), "put")
            .parseArgs("put", "key", "@no-such-file");
    assertEquals("@no-such-file", parsed.subcommand().matchedPositionalValue(1, ""));
  }

  @Test
  void anIncrementMayBeNegative() {
    var parsed =
        Kv.commandLine(CapturedTerminal.piped().terminal(), "incr").parseArgs("incr", "key", "-5");
    assertEquals(-5L, parsed.subcommand().<Long>matchedPositionalValue(1, 0L));
  }

  @Test
  void incrDoesNotTreatAnUnknownOptionAsItsKey() {
    for (String[] words :
        List.of(
            new String[] {"incr", "--timout", "10"},
            new String[] {"incr", "key", "--timout"},
            new String[] {"incr", "-5"})) {
      var terminal = CapturedTerminal.piped();
      assertEquals(2, terminal.kv(words), () -> String.join(" ", words));
    }
  }

  @Test
  void aKeyWithALeadingDashIsAcceptedAfterADoubleDash() {
    var terminal = CapturedTerminal.piped();
    assertEquals(5, terminal.kv("incr", "--server", "127.0.0.1:1", "--timeout", "1s", "--", "-5"));
  }

  @Test
  void anOutputFailureIsReportedWithItsOwnExitCode() {
    var terminal = CapturedTerminal.printingTo(failing("No space left on device"));
    assertEquals(6, terminal.kv("version"));
    assertTrue(terminal.err().contains("No space left on device"), terminal.err());
  }

  @Test
  void aBrokenPipeIsNotAnError() {
    var terminal = CapturedTerminal.printingTo(failing("Broken pipe"));
    assertEquals(0, terminal.kv("version"));
    assertEquals("", terminal.err());
  }

  @Test
  void aFailureKeepsItsExitCodeWhenTheOutputIsLostToo() {
    var terminal = CapturedTerminal.printingTo(failing("No space left on device"));
    assertEquals(2, terminal.kv("get", "--json", "--level", "sometimes", "key"));
  }

  private static OutputStream failing(String reason) {
    return new OutputStream() {
      @Override
      public void write(int b) throws IOException {
        throw new IOException(reason);
      }
    };
  }

  private static List<CommandLine> everyCommand() {
    List<CommandLine> all = new ArrayList<>();
    collect(Kv.commandLine(CapturedTerminal.piped().terminal(), "help"), all);
    return all;
  }

  private static void collect(CommandLine command, List<CommandLine> into) {
    if (!command.getCommandName().equals("added-by-test")) {
      into.add(command);
    }
    command.getSubcommands().values().forEach(sub -> collect(sub, into));
  }
}
