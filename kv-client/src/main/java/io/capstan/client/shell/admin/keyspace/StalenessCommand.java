package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Mode;
import io.capstan.v1.ReadStaleness;
import io.capstan.v1.StaleWithin;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv staleness} command, which shows sampled read staleness in EVENTUAL keyspaces. */
@Command(
    name = "staleness",
    description = {
      "Shows how stale gets in EVENTUAL keyspaces are.",
      "Nodes compare a sample of gets against all replicas. Counts are since each node started."
    },
    footer = {
      "%nExamples:",
      "  kv staleness",
      "  kv staleness carts --json",
      "%nLATEST is the share of gets that returned the latest row. The next columns add those that",
      "missed a write, by the maximum age of the latest missed write."
    })
public final class StalenessCommand implements Callable<Integer> {
  private static final double PERCENT = 100;

  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(
      arity = "0..1",
      paramLabel = "KEYSPACE",
      description = "Only this keyspace; default: all.")
  private String keyspace = "";

  private final Terminal terminal;

  public StalenessCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    NodeAnswers<GetNodeStatusResponse> answers =
        flags.ask(terminal, client -> NodeAnswers.ask(client, client.admin()::nodeStatus));
    if (!keyspace.isEmpty()
        && KeyspaceText.require(answers.view(), keyspace).getMode() != Mode.MODE_EVENTUAL) {
      throw CommandFailed.usage(
          "keyspace '" + keyspace + "' is STRONG; staleness is sampled only in EVENTUAL keyspaces",
          "each receipt shows its staleness bound: kv get KEY --receipt -k " + keyspace);
    }
    answers.reportUnresponsive(terminal);
    List<ReadStaleness> totals =
        sum(answers.responses().values()).stream()
            .filter(each -> keyspace.isEmpty() || each.getKeyspace().equals(keyspace))
            .toList();
    if (flags.json()) {
      totals.forEach(this::printJson);
    } else if (totals.isEmpty()) {
      terminal.say("no gets have been sampled yet; each node tracks only its first 64 keyspaces");
    } else {
      printTable(totals);
    }
    return Exit.OK.code();
  }

  private static List<ReadStaleness> sum(Iterable<GetNodeStatusResponse> nodes) {
    Map<String, ReadStaleness> totals = new TreeMap<>();
    for (GetNodeStatusResponse node : nodes) {
      for (ReadStaleness counted : node.getStalenessList()) {
        totals.merge(counted.getKeyspace(), counted, StalenessCommand::sum);
      }
    }
    return List.copyOf(totals.values());
  }

  private static ReadStaleness sum(ReadStaleness a, ReadStaleness b) {
    Map<Long, Long> within = new TreeMap<>();
    for (ReadStaleness each : List.of(a, b)) {
      each.getWithinList()
          .forEach(count -> within.merge(count.getMillis(), count.getReads(), Long::sum));
    }
    var sum =
        ReadStaleness.newBuilder()
            .setKeyspace(a.getKeyspace())
            .setReads(a.getReads() + b.getReads())
            .setLatest(a.getLatest() + b.getLatest());
    within.forEach((millis, reads) -> sum.addWithinBuilder().setMillis(millis).setReads(reads));
    return sum.build();
  }

  private void printTable(List<ReadStaleness> totals) {
    List<String> headings = new ArrayList<>(List.of("KEYSPACE", "COMPARED", "LATEST"));
    for (StaleWithin within : totals.get(0).getWithinList()) {
      headings.add(time(within.getMillis()));
    }
    var table = new Table(headings.toArray(String[]::new));
    for (ReadStaleness each : totals) {
      List<Object> cells = new ArrayList<>();
      cells.add(each.getKeyspace());
      cells.add(String.format(Locale.ROOT, "%,d", each.getReads()));
      cells.add(share(each.getLatest(), each));
      each.getWithinList().forEach(within -> cells.add(share(within.getReads(), each)));
      table.row(cells.toArray());
    }
    table.print(terminal.out());
  }

  /** Formats a percentage, rounding down so that 100% always means all reads. */
  private static String share(long reads, ReadStaleness of) {
    double percent = Math.floor(reads * PERCENT * PERCENT / of.getReads()) / PERCENT;
    return String.format(Locale.ROOT, "%.2f%%", percent);
  }

  private static String time(long millis) {
    if (millis < 1_000) {
      return millis + " ms";
    }
    return millis < 60_000 ? millis / 1_000 + " s" : millis / 60_000 + " min";
  }

  private void printJson(ReadStaleness each) {
    JsonWriter.print(
        terminal.out(),
        json -> {
          json.field("keyspace", each.getKeyspace())
              .field("compared", each.getReads())
              .field("latest", each.getLatest())
              .object(
                  "within_millis",
                  object -> {
                    for (StaleWithin within : each.getWithinList()) {
                      object.field(Long.toString(within.getMillis()), within.getReads());
                    }
                  });
        });
  }
}
