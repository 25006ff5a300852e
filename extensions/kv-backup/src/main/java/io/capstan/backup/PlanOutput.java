package io.capstan.backup;

import io.capstan.backup.consumer.ConsumerRestore;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.index.IndexText;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Table;
import io.capstan.runtime.Clocks;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The text and JSON forms of a restore's plan.
 *
 * @param live the cluster to which the plan restores
 */
record PlanOutput(
    RestorePlan plan,
    OpenSources open,
    UserRestore.Plan users,
    ConsumerRestore consumers,
    ClusterView live,
    boolean replace) {
  /** A larger keyspace gets an estimate, so that the plan does not read all of it. */
  private static final int COUNTED_ROWS_MAX = 100_000;

  private static final long COUNTED_BYTES_MAX = 32 << 20;

  /**
   * The size of keys and values if exact. Otherwise, a lower bound of rows, and the files' size.
   */
  private record Size(long rows, long bytes, boolean exact) {}

  void printText(PrintStream out, Terminal terminal) {
    var table = new Table("KEYSPACE", "BACKUP", "TIME", "ROWS", "SIZE", "MODE", "ACTION");
    for (RestoreSource source : plan.sources()) {
      Size size = measure(source);
      table.row(
          source.name(),
          source.backup().getId() + (source.window() == null ? "" : " + archive"),
          source.time(),
          String.format(Locale.ROOT, size.exact() ? "%,d" : "over %,d", size.rows()),
          (size.exact() ? "" : "about ") + ByteSizes.text(size.bytes()),
          KeyspaceKinds.mode(source.keyspace()),
          action(source) + " " + plan.target(source));
    }
    table.print(out);
    plan.sources().forEach(source -> printIndexes(source, out));
    if (!users.created().isEmpty()) {
      out.println("users to create: " + String.join(", ", users.createdNames()));
    }
    Map<String, List<String>> keyspaces = new LinkedHashMap<>();
    plan.leftOut()
        .forEach((name, texts) ->
            texts.forEach(
                text -> keyspaces.computeIfAbsent(text, unused -> new ArrayList<>()).add(name)));
    keyspaces.forEach(
        (text, names) -> out.println("left out of " + String.join(", ", names) + ": " + text));
    if (!users.leftOut().isEmpty()) {
      out.println(
          "users left out: %s (to create those that the cluster lacks, add --users)"
              .formatted(String.join(", ", users.leftOut())));
    }
    consumers.lines().stream().map(terminal::advice).forEach(out::println);
    out.flush();
  }

  private void printIndexes(RestoreSource source, PrintStream out) {
    IndexPlan indexes = indexes(source);
    String name = plan.target(source);
    indexes
        .indexes()
        .forEach(each -> out.println("index of " + name + ": " + IndexText.definition(each)));
    indexes.leftOut().forEach(text -> out.println("left out of " + name + ": " + text));
  }

  private IndexPlan indexes(RestoreSource source) {
    return IndexPlan.of(source.keyspace(), plan.target(source), live.toProto());
  }

  void printJson(PrintStream out) {
    Map<String, RestoreSource> sources = new LinkedHashMap<>();
    plan.sources().forEach(source -> sources.put(source.name(), source));
    plan.leftOut()
        .forEach((name, texts) ->
            JsonWriter.print(
                out,
                json -> {
                  RestoreSource source = sources.get(name);
                  json.field("keyspace", name)
                      .field("action", source == null ? "none" : action(source));
                  if (source != null) {
                    write(source, json);
                  }
                  json.array("left_out", texts);
                }));
    consumers.printJson(out);
    JsonWriter.print(
        out,
        json ->
            json.array("users_to_create", users.createdNames())
                .array("users_left_out", users.leftOut()));
  }

  private void write(RestoreSource source, JsonWriter json) {
    Size size = measure(source);
    json.field("target", plan.target(source))
        .field("backup", source.backup().getId())
        .field("archive", source.window() != null)
        .field("time", source.time().toString())
        .field("rows", size.rows())
        .field("bytes", size.bytes())
        .field("exact", size.exact())
        .field("mode", KeyspaceKinds.mode(source.keyspace()).toLowerCase(Locale.ROOT));
    IndexPlan indexes = indexes(source);
    if (!indexes.indexes().isEmpty() || !indexes.leftOut().isEmpty()) {
      IndexText.writeDefinitions(json, indexes.indexes());
      json.array("indexes_left_out", indexes.leftOut());
    }
  }

  private String action(RestoreSource source) {
    if (live.keyspace(plan.target(source)).isEmpty()) {
      return "create";
    }
    return replace ? "replace" : "fill";
  }

  private Size measure(RestoreSource source) {
    OpenBackup backup = open.of(source.keyspace());
    KeyspaceRows rows = backup.rows(source.keyspace(), Clocks.system(), true);
    long count = 0;
    long bytes = 0;
    for (KeyspaceRows.Live row = rows.nextLive(); row != null; row = rows.nextLive()) {
      if (count == COUNTED_ROWS_MAX || bytes >= COUNTED_BYTES_MAX) {
        return new Size(count, Math.max(bytes, backup.bytes(source.keyspace())), false);
      }
      count++;
      bytes += row.key().size() + row.row().payload().size();
    }
    return new Size(count, bytes, true);
  }
}
