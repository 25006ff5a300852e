package io.capstan.client.shell.admin.index;

import static java.util.stream.Collectors.joining;

import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.ShellWords;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexStatus;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The text and JSON forms of indexes. */
public final class IndexText {
  private IndexText() {}

  /** Returns a definition, such as "by-status (/status, /created)". */
  public static String definition(IndexDefinition index) {
    return "%s (%s)".formatted(Bytes.visible(index.getName()), fields(index));
  }

  /** Writes the field {@code indexes}, with the names and fields. */
  public static void writeDefinitions(JsonWriter json, List<IndexDefinition> indexes) {
    json.objects("indexes", indexes, IndexText::write);
  }

  /** Returns the command line that creates an index. */
  public static String creation(String keyspace, IndexDefinition index) {
    return Bytes.visible(
        "kv index create %s %s".formatted(keyspace, ShellWords.quoted(index.getName()))
            + index.getFieldsList().stream()
                .map(field -> " --field " + ShellWords.quoted(field))
                .collect(joining()));
  }

  private static String fields(IndexDefinition index) {
    return Bytes.visible(
        index.getFieldsList().stream()
            .map(field -> field.isEmpty() ? "\"\"" : field)
            .collect(joining(", ")));
  }

  private static void write(JsonWriter json, IndexDefinition index) {
    json.field("name", index.getName()).array("fields", index.getFieldsList());
  }

  static void printJson(PrintStream out, IndexStatus index) {
    JsonWriter.print(
        out,
        json -> {
          write(json.field("keyspace", index.getKeyspace()), index.getDefinition());
          json.field("ready", index.getReady())
              .field("shards", index.getShards())
              .field("ready_shards", index.getReadyShards())
              .array("silent_shards", index.getSilentShardsList())
              .field("indexed_rows", index.getIndexedRows())
              .field("skipped_rows", index.getSkippedRows())
              .field("oversized_rows", index.getOversizedRows())
              .field("entry_bytes", index.getEntryBytes());
        });
  }

  static void printTable(PrintStream out, List<IndexStatus> indexes) {
    var table =
        new Table("KEYSPACE", "INDEX", "FIELDS", "STATE", "ROWS", "SKIPPED", "OVERSIZED", "SIZE");
    for (IndexStatus index : indexes) {
      table.row(
          index.getKeyspace(),
          index.getDefinition().getName(),
          fields(index.getDefinition()),
          state(index),
          figure(index, count(index.getIndexedRows())),
          figure(index, count(index.getSkippedRows())),
          figure(index, count(index.getOversizedRows())),
          figure(index, ByteSizes.text(index.getEntryBytes())));
    }
    table.print(out);
  }

  /** Marks a sum that lacks the share of some shards. */
  private static String figure(IndexStatus index, String sum) {
    if (index.getSilentShardsCount() == index.getShards()) {
      return "unknown";
    }
    return index.getSilentShardsCount() > 0 ? ">=" + sum : sum;
  }

  /** Returns "ready", or the state of an unfinished index with the number of ready shards. */
  public static String state(IndexStatus index) {
    if (index.getReady()) {
      return "ready";
    }
    int reported = index.getShards() - index.getSilentShardsCount();
    String shards = "%d of %d shards ready".formatted(index.getReadyShards(), index.getShards());
    if (index.getReadyShards() == index.getShards()) {
      return "restoring";
    }
    String state = index.getReadyShards() < reported ? "building" : "unknown";
    return index.getShards() == 1 ? state : state + ", " + shards;
  }

  static String summary(IndexStatus index) {
    String subject =
        "index %s of %s".formatted(index.getDefinition().getName(), index.getKeyspace());
    if (!index.getReady()) {
      return "%s is not ready yet; see: kv index list %s".formatted(subject, index.getKeyspace());
    }
    return "%s is ready: %s indexed, %s without an entry"
        .formatted(
            subject,
            rows(index.getIndexedRows()),
            count(index.getSkippedRows() + index.getOversizedRows()));
  }

  /** Returns the reasons to suspect that a finished index lacks rows that its users expect. */
  public static List<String> warnings(IndexStatus index) {
    List<String> warnings = new ArrayList<>();
    if (index.getReady()
        && index.getSkippedRows() > 0
        && index.getIndexedRows() + index.getOversizedRows() == 0) {
      warnings.add(
          "no row has all the fields of index %s, so it is empty; check their spelling and case against: kv scan -k %s --limit 1"
              .formatted(definition(index.getDefinition()), index.getKeyspace()));
    }
    if (index.getOversizedRows() > 0) {
      warnings.add(
          "queries of index %s in %s omit %s with fields that are too large; see docs/operations/indexes.md"
              .formatted(
                  index.getDefinition().getName(),
                  index.getKeyspace(),
                  rows(index.getOversizedRows())));
    }
    return warnings;
  }

  static String rows(long rows) {
    return count(rows) + (rows == 1 ? " row" : " rows");
  }

  private static String count(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }
}
