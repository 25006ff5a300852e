package io.capstan.client.shell.admin;

import io.capstan.client.Admin;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Durations;
import io.capstan.client.shell.output.Table;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.util.JsonWriter;
import io.capstan.v1.HeldSnapshot;
import io.capstan.v1.HeldSnapshots;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv admin snapshot} command group, which lists and releases held snapshots. */
@Command(
    name = "snapshot",
    description = "Lists and releases the snapshots that readers hold.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv admin snapshot list",
      "  kv admin snapshot release 5f0c2a9e41d7b368"
    })
public final class SnapshotCommand extends CommandGroup {
  private SnapshotCommand() {}

  static CommandLine create(Terminal terminal) {
    return new CommandLine(new SnapshotCommand())
        .addSubcommand(new ListAll(terminal))
        .addSubcommand(new Release(terminal));
  }

  /** A snapshot as one node describes it, and all nodes that keep a part of it. */
  private record Held(HeldSnapshot snapshot, List<String> nodes) {
    String id() {
      return HexFormat.of().toHexDigits(snapshot.getId());
    }

    void write(JsonWriter json) {
      json.field("id", id())
          .array("keyspaces", snapshot.getKeyspacesList())
          .field("owner", snapshot.getOwner().isEmpty() ? null : snapshot.getOwner())
          .field("age_millis", snapshot.getAgeMillis())
          .field("left_millis", snapshot.getLeftMillis())
          .array("nodes", nodes);
    }
  }

  private abstract static class Subcommand implements Callable<Integer> {
    @Mixin AdminFlags flags = new AdminFlags();
    final Terminal terminal;

    /** The failures of the nodes that did not answer. */
    final Map<String, CapstanException> missing = new TreeMap<>();

    Subcommand(Terminal terminal) {
      this.terminal = terminal;
    }

    /** Sends a request to every node, or the one given with --node. Returns the oldest first. */
    List<Held> ask(BiFunction<Admin, String, CompletionStage<HeldSnapshots>> request) {
      Map<Long, Held> found = new TreeMap<>();
      answers(request)
          .forEach((node, parts) -> {
            for (HeldSnapshot part : parts.getSnapshotsList()) {
              found
                  .computeIfAbsent(part.getId(), id -> new Held(part, new ArrayList<>()))
                  .nodes
                  .add(node);
            }
          });
      return found.values().stream()
          .sorted(Comparator.comparingLong(held -> -held.snapshot.getAgeMillis()))
          .toList();
    }

    private Map<String, HeldSnapshots> answers(
        BiFunction<Admin, String, CompletionStage<HeldSnapshots>> request) {
      if (flags.node().isPresent()) {
        String node = flags.node().get();
        return Map.of(node, flags.ask(terminal, client -> request.apply(client.admin(), node)));
      }
      NodeAnswers<HeldSnapshots> answers =
          flags.ask(
              terminal,
              client -> NodeAnswers.ask(client, node -> request.apply(client.admin(), node)));
      answers.unresponsive().forEach((node, why) -> missing.put(node, CapstanException.from(why)));
      if (answers.responses().isEmpty()) {
        throw missing.values().iterator().next();
      }
      return answers.responses();
    }

    /** Fails if a node did not answer. The consequence is followed by those nodes. */
    void requireAllNodes(String consequence) {
      missing.forEach((node, why) -> terminal.warn(node + ": " + Bytes.visible(reason(why))));
      if (!missing.isEmpty()) {
        throw CommandFailed.unavailable(
            consequence + " " + String.join(", ", missing.keySet()),
            "run the command again once they answer; a node that stops loses its snapshots");
      }
    }

    private static String reason(CapstanException failure) {
      return failure.failure() == Failure.VERSION_UNSUPPORTED
          ? "the node runs an earlier release, which cannot list or release snapshots; upgrade it"
          : failure.error().getMessage();
    }
  }

  @Command(
      name = "list",
      description = {
        "Lists the held snapshots, oldest first.",
        "",
        "A held snapshot keeps deleted and overwritten rows of all STRONG keyspaces on disk. If a",
        "node does not answer, the command lists what the others hold, and exits with 5."
      },
      footer = {"%nExamples:", "  kv admin snapshot list", "  kv admin snapshot list --json"})
  private static final class ListAll extends Subcommand {
    ListAll(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      List<Held> all = ask(Admin::heldSnapshots);
      if (flags.json()) {
        all.forEach(held -> JsonWriter.print(terminal.out(), held::write));
      } else if (!all.isEmpty()) {
        print(all);
      } else if (missing.isEmpty()) {
        terminal.say("no snapshots are held" + flags.node().map(node -> " on " + node).orElse(""));
      }
      requireAllNodes("the list lacks the snapshots on");
      return Exit.OK.code();
    }

    private void print(List<Held> all) {
      Table table = new Table("ID", "KEYSPACES", "OWNER", "AGE", "LEFT", "NODES");
      for (Held held : all) {
        table.row(
            held.id(),
            orDash(String.join(",", held.snapshot.getKeyspacesList())),
            orDash(held.snapshot.getOwner()),
            Durations.brief(held.snapshot.getAgeMillis()),
            Durations.brief(held.snapshot.getLeftMillis()),
            String.join(",", held.nodes));
      }
      table.print(terminal.out());
    }

    private static String orDash(String text) {
      return text.isEmpty() ? "-" : Bytes.visible(text);
    }
  }

  @Command(
      name = "release",
      description = {
        "Releases a held snapshot, whose reads then fail with SNAPSHOT_EXPIRED.",
        "",
        "Exits with 3 if no node holds the snapshot, and with 5 if a node does not answer. In that",
        "case the other nodes have released their parts."
      },
      footer = {"%nExamples:", "  kv admin snapshot release 5f0c2a9e41d7b368"})
  private static final class Release extends Subcommand {
    @Parameters(paramLabel = "ID", description = "The id that kv admin snapshot list shows.")
    private String id = "";

    Release(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      if (!id.matches("[0-9a-fA-F]{16}")) {
        throw CommandFailed.usage(
            "a snapshot's id has 16 hexadecimal digits, unlike " + Bytes.visible(id),
            "kv admin snapshot list shows the ids");
      }
      long number = HexFormat.fromHexDigitsToLong(id);
      List<Held> released = ask((admin, node) -> admin.releaseSnapshot(node, number));
      released.forEach(this::print);
      requireAllNodes("snapshot %s may still be held on".formatted(id));
      if (released.isEmpty()) {
        throw CommandFailed.refused(
            "snapshot %s is not held on %s".formatted(id, flags.node().orElse("any node")),
            "it may have ended already; kv admin snapshot list shows the held ones");
      }
      return Exit.OK.code();
    }

    private void print(Held held) {
      if (flags.json()) {
        JsonWriter.print(terminal.out(), held::write);
      } else {
        terminal.out().printf("released %s on %s%n", held.id(), String.join(", ", held.nodes));
      }
    }
  }
}
