package io.capstan.client.shell.admin.keyspace;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.data.KeyForm;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.ProgressLine;
import io.capstan.client.shell.output.Table;
import io.capstan.tuple.Tuple;
import io.capstan.tuple.TupleNotation;
import io.capstan.util.JsonWriter;
import io.capstan.v1.MeasureUsageRequest;
import io.capstan.v1.UsageGroup;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv admin usage} command, which shows the keys that take up a keyspace. */
@Command(
    name = "usage",
    description = {
      "Counts the rows and bytes of a keyspace by prefix or hash tag.",
      "",
      "The nodes read one replica of each row, within their storage-background-rate, and send only",
      "sums. Bytes are those of the keys and values of live rows. Needs the right to read the",
      "keyspace."
    },
    footer = {
      "%nExamples:",
      "  kv admin usage files",
      "  kv admin usage files --prefix acme/ --depth 2",
      "  kv admin usage carts --tags --json",
      "%nkv keyspace list --space shows the sizes of whole keyspaces at once."
    })
public final class UsageCommand implements Callable<Integer> {
  private static final long MEMORY_BYTES = 32 << 20;
  private static final int DEPTH_MAX = 64;
  private static final int LIMIT_MAX = 100_000;
  private static final Pattern UNQUOTABLE = Pattern.compile("['\\p{C}\\p{Zl}\\p{Zp}]");

  @Mixin private AdminFlags flags = new AdminFlags();
  @Mixin private KeyForm form = new KeyForm();

  @Parameters(arity = "0..1", paramLabel = "KEYSPACE", description = "The keyspace.")
  private String keyspace = "";

  @Option(
      names = {"-k", "--keyspace"},
      paramLabel = "NAME",
      description = "The keyspace, instead of the argument.")
  private @Nullable String keyspaceOption;

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Only keys with this prefix; default: all.")
  private String prefix = "";

  @Option(
      names = "--delimiter",
      paramLabel = "TEXT",
      description = "What ends a level of a key; default: a tuple's components, or else / and :.")
  private @Nullable String delimiter;

  @Option(
      names = "--depth",
      paramLabel = "N",
      description = "The levels after the prefix that name a group; default: 1.")
  private @Nullable Integer depth;

  @Option(names = "--tags", description = "Groups the keys by hash tag instead of by prefix.")
  private boolean byTag;

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "20",
      description = "How many of the largest groups to show; default: ${DEFAULT-VALUE}.")
  private int limit = 20;

  private final Terminal terminal;

  public UsageCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (keyspace.isEmpty() == (keyspaceOption == null)) {
      throw CommandFailed.usage(
          "name one keyspace, as the argument or with -k", "see: kv keyspace list");
    }
    keyspace = keyspaceOption == null ? keyspace : keyspaceOption;
    MeasureUsageRequest request = request();
    UsageTotals totals =
        flags.ask(terminal, client -> CompletableFuture.completedFuture(measure(client, request)));
    if (flags.json()) {
      printJson(totals);
    } else {
      printTable(totals);
    }
    if (totals.total().getRows() == 0 && !prefix.isEmpty()) {
      terminal.warn(
          "no key in %s starts with '%s'".formatted(keyspace, Bytes.visible(prefix))
              + (prefix.startsWith("(")
                  ? "; for a tuple, copy the option from the column TO LOOK INSIDE"
                  : ""));
    }
    if (totals.hasDropped()) {
      terminal.warn(
          ("only the first %,d groups were compared, so a larger one may be among the others;"
                  + " use --prefix or a smaller --depth")
              .formatted(totals.groupsKept()));
    }
    return Exit.OK.code();
  }

  private MeasureUsageRequest request() {
    if (byTag && (delimiter != null || depth != null)) {
      throw CommandFailed.usage("--tags excludes --delimiter and --depth", "leave one of them out");
    }
    if (delimiter != null && delimiter.isEmpty()) {
      throw CommandFailed.usage("--delimiter is empty", "give at least one character");
    }
    int levels = depth == null ? 1 : depth;
    CommandFailed.requireRange("--depth", levels, 1, DEPTH_MAX, "1 groups by the first level");
    CommandFailed.requireRange("--limit", limit, 1, LIMIT_MAX, "the other groups are summed");
    return MeasureUsageRequest.newBuilder()
        .setKeyspace(keyspace)
        .setPrefix(ByteString.copyFrom(form.bytes(prefix)))
        .setDelimiter(ByteString.copyFrom(form.bytes(delimiter == null ? "" : delimiter)))
        .setDepth(levels)
        .setByTag(byTag)
        .build();
  }

  private UsageTotals measure(CapstanClient client, MeasureUsageRequest request) {
    ClusterView view = client.cluster().toCompletableFuture().join();
    var run = new UsageRun(client, view, KeyspaceText.require(view, keyspace), request);
    var totals = new UsageTotals(MEMORY_BYTES);
    try (var progress = new ProgressLine(terminal)) {
      run.forEachPage(page -> {
        page.getGroupsList().forEach(totals::add);
        UsageGroup total = totals.total();
        progress.show(
            "%s rows, %s so far".formatted(rows(total), ByteSizes.text(total.getBytes())));
      });
    }
    return totals;
  }

  private void printTable(UsageTotals totals) {
    List<UsageGroup> largest = totals.largest(limit);
    boolean hasOptions = largest.stream().anyMatch(group -> !option(group.getName()).isEmpty());
    var table =
        new Table(
            "ROWS", "BYTES", "SHARE", byTag ? "TAG" : "PREFIX", hasOptions ? "TO LOOK INSIDE" : "");
    largest.forEach(
        group -> addRow(table, group, totals, name(group.getName()), option(group.getName())));
    if (totals.others(largest).getRows() > 0) {
      addRow(table, totals.others(largest), totals, "(others)", "");
    }
    addRow(table, totals.total(), totals, "(total)", "");
    table.print(terminal.out());
  }

  private static void addRow(
      Table table, UsageGroup group, UsageTotals totals, String name, String option) {
    long all = totals.total().getBytes();
    String share =
        all == 0 ? "-" : String.format(Locale.ROOT, "%.1f%%", 100.0 * group.getBytes() / all);
    table.row(rows(group), ByteSizes.text(group.getBytes()), share, name, option);
  }

  private static String rows(UsageGroup group) {
    return String.format(Locale.ROOT, "%,d", group.getRows());
  }

  private String name(ByteString name) {
    if (name.isEmpty()) {
      return byTag ? "(no tag)" : "(no prefix)";
    }
    return Tuple.parse(name)
        .map(TupleNotation::readable)
        .orElseGet(() -> Bytes.visible(name.toByteArray()));
  }

  /** Returns the option that selects a group whose printed name is not its prefix, or else "". */
  private String option(ByteString name) {
    // Only a tuple's tag is certain to be at the start of its keys.
    if (name.isEmpty()
        || (byTag ? Tuple.parse(name).isEmpty() : name(name).equals(name.toStringUtf8()))) {
      return "";
    }
    byte[] stored =
        byTag
            ? ("{" + name.toStringUtf8() + "}").getBytes(StandardCharsets.UTF_8)
            : name.toByteArray();
    return Bytes.utf8(stored)
        .filter(text -> !UNQUOTABLE.matcher(text).find())
        .map(text -> "--prefix '" + text + "'")
        .orElseGet(() -> "--key-hex --prefix " + Bytes.hex(stored));
  }

  private void printJson(UsageTotals totals) {
    List<UsageGroup> largest = totals.largest(limit);
    JsonWriter.print(
        terminal.out(),
        json ->
            figures(json.field("keyspace", keyspace), totals.total())
                .objects("groups", largest, this::writeGroup)
                .object("others", others -> figures(others, totals.others(largest)))
                .field("all_groups_compared", !totals.hasDropped()));
  }

  private void writeGroup(JsonWriter json, UsageGroup group) {
    String field = byTag ? "tag" : "prefix";
    json.bytes(field, group.getName());
    Tuple.parse(group.getName())
        .ifPresent(tuple -> json.raw(field + "_tuple", TupleNotation.json(tuple)));
    figures(json, group);
  }

  private static JsonWriter figures(JsonWriter json, UsageGroup group) {
    return json.field("rows", group.getRows()).field("bytes", group.getBytes());
  }
}
