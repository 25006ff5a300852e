package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.Answer;
import io.capstan.client.CapstanClient;
import io.capstan.client.Conflicts;
import io.capstan.client.WriteResult;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Confirmation;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.data.KeyForm;
import io.capstan.client.shell.output.Bytes;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Conflict;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv conflicts} commands, which list and restore writes lost to last-write-wins. */
@Command(
    name = "conflicts",
    description = "Lists writes of EVENTUAL keyspaces that were lost, and restores them.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv keyspace alter carts --conflict-journal 10000   starts recording lost writes",
      "  kv conflicts list carts",
      "  kv conflicts show carts cart:7",
      "  kv conflicts restore carts cart:7 0201983be0a4d10000",
      "%nA write is lost when it is overwritten by a later write whose writer had not seen it."
    })
public final class ConflictsCommand extends CommandGroup {
  private ConflictsCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new ConflictsCommand())
        .addSubcommand(new ListAll(terminal))
        .addSubcommand(new Show(terminal))
        .addSubcommand(new Restore(terminal));
  }

  private abstract static class Subcommand implements Callable<Integer> {
    @Mixin AdminFlags flags = new AdminFlags();
    @Mixin KeyForm form = new KeyForm();

    @Parameters(index = "0", paramLabel = "KEYSPACE", description = "An EVENTUAL keyspace.")
    String keyspace = "";

    final Terminal terminal;
    private @Nullable InstantSource clusterClock;

    Subcommand(Terminal terminal) {
      this.terminal = terminal;
    }

    Instant clusterTime() {
      if (clusterClock == null) {
        clusterClock =
            flags.ask(
                terminal, (CapstanClient client) -> client.keyspaceAsync(keyspace).clusterClock());
      }
      return clusterClock.instant();
    }

    /** Queries the nodes' conflict journals, and warns about nodes that did not respond. */
    Conflicts.Found find(Function<Conflicts, CompletionStage<Conflicts.Found>> request) {
      Conflicts.Found found =
          flags.ask(terminal, (CapstanClient client) -> request.apply(client.conflicts(keyspace)));
      found
          .silent()
          .forEach((node, failure) ->
              terminal.warn(
                  "cannot read the conflict journal of %s, so results may be incomplete: %s"
                      .formatted(node, Bytes.visible(String.valueOf(failure.getMessage())))));
      return found;
    }
  }

  @Command(
      name = "list",
      description = "Lists the lost writes, by key.",
      footer = {
        "%nExamples:",
        "  kv conflicts list carts",
        "  kv conflicts list carts --prefix cart:7 --json   whole values",
        "%nEach node keeps the lost writes of its own replicas; each is listed once."
      })
  private static final class ListAll extends Subcommand {
    @Option(
        names = "--prefix",
        paramLabel = "PREFIX",
        description = "Only keys with this prefix; default: all.")
    private String prefix = "";

    @Option(
        names = "--limit",
        paramLabel = "N",
        defaultValue = "100",
        description = "Maximum number of writes, 0 for no limit; default: ${DEFAULT-VALUE}.")
    private long limit = 100;

    ListAll(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      if (limit < 0) {
        throw CommandFailed.usage("--limit " + limit + " is negative", "use 0 for no limit");
      }
      byte[] begin = form.bytes(prefix);
      int valueBytesMax = flags.json() ? 0 : ConflictText.VALUE_BYTES_MAX;
      Conflicts.Found found = find(conflicts -> conflicts.list(begin, limit, valueBytesMax));
      ConflictText text = new ConflictText(terminal, this::clusterTime);
      if (flags.json()) {
        found.conflicts().forEach(text::printJson);
      } else if (found.conflicts().isEmpty()) {
        terminal.say("no write is known to be lost");
      } else {
        text.printTable(found.conflicts());
      }
      if (found.more()) {
        terminal.say("there are more; see them with a larger --limit, or --prefix");
      }
      return Exit.OK.code();
    }
  }

  @Command(
      name = "show",
      description = "Shows the lost writes of one key; exits with 1 when there are none.",
      footer = {"%nExamples:", "  kv conflicts show carts cart:7"})
  private static final class Show extends Subcommand {
    @Parameters(index = "1", paramLabel = "KEY", description = "The key.")
    private String key = "";

    Show(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      byte[] bytes = form.bytes(key);
      List<Conflict> lost = find(conflicts -> conflicts.of(bytes)).conflicts();
      ConflictText text = new ConflictText(terminal, this::clusterTime);
      if (flags.json()) {
        lost.forEach(text::printJson);
      } else if (lost.isEmpty()) {
        terminal.say("kv: no write of '" + Bytes.visible(key) + "' is known to be lost");
      } else {
        text.printAllOf(lost);
      }
      return (lost.isEmpty() ? Exit.NOT_FOUND : Exit.OK).code();
    }
  }

  @Command(
      name = "restore",
      description = {
        "Reapplies a lost write as a new write.",
        "The current value is overwritten and recorded in the conflict journal."
      },
      footer = {
        "%nExamples:",
        "  kv conflicts restore carts cart:7 0201983be0a4d10000",
        "%nExits with 1 when there is no such write."
      })
  private static final class Restore extends Subcommand {
    @Parameters(index = "1", paramLabel = "KEY", description = "The key.")
    private String key = "";

    @Parameters(
        index = "2",
        paramLabel = "STAMP",
        description = "The stamp of the lost write as listed, or its full version.")
    private String stamp = "";

    @Option(names = "--yes", description = "Skips the confirmation.")
    private boolean confirmed;

    Restore(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      byte[] bytes = form.bytes(key);
      String wanted = stamp.toLowerCase(Locale.ROOT);
      List<Conflict> lost =
          find(conflicts -> conflicts.of(bytes)).conflicts().stream()
              .filter(conflict -> ConflictText.version(conflict.getLost()).startsWith(wanted))
              .toList();
      if (lost.isEmpty() || wanted.isEmpty()) {
        terminal.say("kv: no lost write of '" + Bytes.visible(key) + "' has this stamp");
        terminal.say("    see: kv conflicts show " + keyspace + " KEY");
        return Exit.NOT_FOUND.code();
      }
      if (lost.size() > 1) {
        throw CommandFailed.usage(
            lost.size() + " lost writes match this stamp prefix",
            "give the whole version; see: kv conflicts show " + keyspace + " KEY");
      }
      Conflict only = lost.get(0);
      return confirmed || isConfirmed(only) ? restore(only) : Exit.REFUSED.code();
    }

    private boolean isConfirmed(Conflict lost) {
      ConflictText text = new ConflictText(terminal, this::clusterTime);
      return Confirmation.given(
          terminal,
          "%s would replace %s"
              .formatted(text.shortened(lost.getLost()), text.shortened(lost.getPresent())),
          "Restore it?");
    }

    private int restore(Conflict lost) {
      Answer<WriteResult.Put> written =
          flags.ask(terminal, (CapstanClient client) -> client.conflicts(keyspace).restore(lost));
      String version = Bytes.hex(written.value().version());
      boolean superseded = written.value().superseded();
      if (flags.json()) {
        JsonWriter.print(
            terminal.out(),
            json ->
                json.bytes("key", lost.getKey())
                    .field("version", version)
                    .fieldIf(superseded, "superseded", true));
      } else {
        terminal
            .out()
            .println(
                superseded
                    ? "superseded: a later write of this key holds; the value is lost again, as"
                        + " version "
                        + version
                    : "restored, version " + version);
      }
      return Exit.OK.code();
    }
  }
}
