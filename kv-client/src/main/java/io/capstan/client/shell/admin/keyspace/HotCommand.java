package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Table;
import io.capstan.client.shell.output.TuplesFlag;
import io.capstan.util.JsonWriter;
import io.capstan.v1.HotKey;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code kv admin hot} command, which shows the most frequently requested keys. */
@Command(
    name = "hot",
    description = {
      "Shows the keys that get the most requests.",
      "Each node samples its single-key requests in five-second windows."
    },
    footer = {
      "%nExamples:",
      "  kv admin hot",
      "  kv admin hot --tuples",
      "  kv admin hot --json",
      "%nReads of a hot key spread over its replicas at any level but strong. The node setting",
      "limit-key-rate refuses requests beyond a rate."
    })
public final class HotCommand implements Callable<Integer> {
  private static final int SHOWN_MAX = 20;

  @Mixin private AdminFlags flags = new AdminFlags();

  @Mixin private TuplesFlag tuples = new TuplesFlag();

  private final Terminal terminal;

  public HotCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  /** A hot key, with its own rate field cleared, and its requests per second on each node. */
  private record Hot(HotKey key, Map<String, Long> byNode) {
    long total() {
      return byNode.values().stream().mapToLong(Long::longValue).sum();
    }
  }

  @Override
  public Integer call() {
    NodeAnswers<List<HotKey>> answers =
        flags.ask(terminal, client -> NodeAnswers.ask(client, client.admin()::hotKeys));
    answers.reportUnresponsive(terminal);
    List<Hot> hottest = hottest(answers.responses());
    if (flags.json()) {
      hottest.forEach(this::printJson);
    } else if (hottest.isEmpty()) {
      terminal.say("no hot keys in the last few seconds");
    } else {
      printTable(hottest);
    }
    return Exit.OK.code();
  }

  private static List<Hot> hottest(Map<String, List<HotKey>> byNode) {
    Map<HotKey, Hot> all = new LinkedHashMap<>();
    byNode.forEach((node, keys) -> {
      for (HotKey each : keys) {
        all.computeIfAbsent(
                each.toBuilder().clearRequestsPerSecond().build(),
                key -> new Hot(key, new TreeMap<>()))
            .byNode()
            .put(node, each.getRequestsPerSecond());
      }
    });
    return all.values().stream()
        .sorted(Comparator.comparingLong(Hot::total).reversed())
        .limit(SHOWN_MAX)
        .toList();
  }

  private void printTable(List<Hot> hottest) {
    var table = new Table("REQUESTS/S", "NODES", "KEYSPACE", "KEY");
    for (Hot each : hottest) {
      table.row(
          String.format(Locale.ROOT, "%,d", each.total()),
          String.join(",", each.byNode().keySet()),
          each.key().getKeyspace(),
          tuples
              .readable(each.key().getKey())
              .orElseGet(() -> Bytes.visible(each.key().getKey().toByteArray())));
    }
    table.print(terminal.out());
  }

  private void printJson(Hot each) {
    JsonWriter.print(
        terminal.out(),
        json ->
            json.field("keyspace", each.key().getKeyspace())
                .bytes("key", each.key().getKey())
                .include(fields -> tuples.write(fields, each.key().getKey()))
                .field("requests_per_second", each.total())
                .map("nodes", each.byNode()));
  }
}
