package io.capstan.docs;

import static io.capstan.testing.Markdown.heading;
import static io.capstan.testing.Markdown.item;
import static io.capstan.testing.Markdown.verbatim;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import io.capstan.server.config.Help;
import io.capstan.server.config.Settings;
import io.capstan.testing.GeneratedPage;
import io.capstan.testing.Markdown;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Keeps {@code docs/reference/kv.md} and the pages of the commands in sync with their help. Only
 * this module has all commands on its class path.
 */
@Tag(GeneratedPage.TAG)
class KvPageTest {
  /** A group's heading, or a command with its aliases and summary, in the output of kv --help. */
  private static final Pattern LISTED =
      Pattern.compile("(?m)^(?<group>\\S.*):$|^  (?<name>[a-z-]+)(, [a-z-]+)* +(?<summary>.*)");

  private final CommandLine kv = Kv.commandLine(silentTerminal(), "", Kv.builtIns());
  private final CommandPage markdown = new CommandPage(kv);
  private final Map<String, String> pages = new HashMap<>();

  @Test
  void thePagesMatchTheHelpOfEveryCommand() throws IOException {
    CommandLine.Help help = new CommandLine.Help(kv.getCommandSpec(), kv.getColorScheme());
    Matcher listed =
        LISTED.matcher(
            requireNonNull(kv.getHelpSectionMap().get(UsageMessageSpec.SECTION_KEY_COMMAND_LIST))
                .render(help));
    StringBuilder commands = new StringBuilder();
    while (listed.find()) {
      commands.append(
          listed.group("group") == null
              ? addPage(listed.group("name"), listed.group("summary"))
              : "\n" + heading(2, listed.group("group")));
    }
    kv.getSubcommands()
        .values()
        .forEach(each ->
            assertTrue(pages.containsKey(each.getCommandName() + ".md"), each.getCommandName()));

    GeneratedPage.check(
        "kv.md",
        """
        # kv commands

        `kv` starts local clusters, reads and writes rows, and administers a cluster. This page lists every command, and links to
        its usage, options and examples. `kv help COMMAND`, or the option `-h` or `--help`, prints the same text in a terminal. For an
        introduction, read [The kv command](../cli/kv.md).

        %s%s
        ## Connection options

        Commands that send requests to a cluster take these options.

        %s
        ## Exit codes

        These codes apply unless a command's page lists its own. [Errors](errors.md) gives the exit code of each error.

        %s\
        """
            .formatted(
                verbatim(help.footer()).stripTrailing() + "\n",
                commands,
                markdown.connectionOptions(),
                markdown.exitCodes(kv.getCommandSpec())));
    GeneratedPage.checkDirectory("kv", pages);
  }

  /** Adds the page of a top-level command, and returns its entries for the index. */
  private String addPage(String name, String summary) throws IOException {
    String page = "kv/" + name + ".md";
    String link = "[`kv %s`](%s)".formatted(name, page);
    CommandLine command = kv.getSubcommands().get(name);
    if (command == null) {
      pages.put(name + ".md", heading(1, "kv " + name) + launcherHelp(name));
      return item(link, Markdown.text(summary));
    }
    pages.put(name + ".md", markdown.of(command, 1));
    return item(link, markdown.summary(command)) + markdown.descendants(command, page);
  }

  /** Returns the help of a command that the launcher script handles without picocli. */
  private static String launcherHelp(String name) throws IOException {
    if (name.equals("server")) {
      String help = Help.text();
      return verbatim(
              help.substring(0, help.indexOf("\n" + Settings.SECTIONS.get(0).title() + ":\n")))
          + "[Configuration](../configuration.md) lists the settings, as `kv server --help` does.\n";
    }
    Matcher usage =
        Pattern.compile("usage=\"(Usage: kv " + name + "\\b[^\"]*)\"")
            .matcher(Files.readString(GeneratedPage.inRepository("kv")));
    assertTrue(usage.find(), "the launcher has no help for " + name);
    return verbatim(usage.group(1));
  }

  private static Terminal silentTerminal() {
    var discarded = new Output(OutputStream.nullOutputStream());
    return new Terminal(
        InputStream.nullInputStream(), discarded, discarded, Terminal.Interactive.NONE, Map.of());
  }
}
