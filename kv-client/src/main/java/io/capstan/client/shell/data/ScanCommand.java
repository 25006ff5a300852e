package io.capstan.client.shell.data;

import io.capstan.client.Keyspace;
import io.capstan.client.ScanRange;
import io.capstan.client.TransactionContext;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv scan} command, which prints rows in ascending or descending key order. */
@Command(
    name = "scan",
    description = "Prints rows in key order, as KEY, tab, VALUE.",
    footer = {
      "%nExamples:",
      "  kv scan                              every row",
      "  kv scan user: --limit 20             rows whose key begins with user:",
      "  kv scan --start b --end d --keys-only",
      "  kv scan user: --count",
      "  kv scan 'acme#' --tuples             tuple keys that begin with acme, decoded",
      "  kv scan log: --reverse --limit 5     the last five, the last one first",
      "  kv scan --limit 20 --continue AbCd   the next 20, from the position that the last run"
          + " gave",
      "  kv scan account: --snapshot          all rows as of one instant",
      "%nRows are read page by page. At level strong, each page of a STRONG keyspace without history",
      "reflects one instant; with --snapshot, all pages of one run reflect the same one.",
      "If --limit ends a scan early, the position to continue from is printed on",
      "standard error or as one more object.",
      "A page of an EVENTUAL keyspace is read from as many replicas as a get; at level session it",
      "needs all replicas if the session has seen rows that only a few replicas had.",
      "Use --json for keys and values that contain newlines or other unprintable bytes.",
      "Receipts come after the rows, with --json as one more object.",
      "In a keyspace with siblings, each sibling is a row, as is each map field and each element of"
          + " a",
      "set (shown as KEY/NAME), and each client's contribution to a counter."
    })
public final class ScanCommand implements Callable<Integer>, TransactionStep {
  @Mixin private RequestFlags request = new RequestFlags();
  @Mixin private KeyForm form = new KeyForm();
  @Mixin private PagedOutput output = new PagedOutput();
  @Mixin private SnapshotFlags snapshot = new SnapshotFlags();

  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      defaultValue = "",
      description = "Only keys with this prefix; default: all.")
  private String prefix = "";

  @Option(names = "--start", paramLabel = "KEY", description = "The start key, inclusive.")
  private @Nullable String start;

  @Option(names = "--end", paramLabel = "KEY", description = "The end key, exclusive.")
  private @Nullable String end;

  @Option(names = "--reverse", description = "From the last key to the first.")
  private boolean reverse;

  @Option(
      names = "--continue",
      paramLabel = "POSITION",
      description =
          "Resumes a scan that reached its --limit. Give the same PREFIX and --end, or with"
              + " --reverse the same PREFIX and --start.")
  private @Nullable String position;

  private final Terminal terminal;

  public ScanCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    checkOptions();
    ScanRange range = range();
    return request.run(terminal, rows -> scan(rows, range));
  }

  @Override
  public List<String> ownOptions() {
    return List.of(
        "--start",
        "--end",
        "--reverse",
        "--limit",
        "--keys-only",
        "--values-only",
        "--count",
        "--tuples");
  }

  @Override
  public int runIn(TransactionContext transaction) {
    checkOptions();
    output.print(terminal, request.json(), transaction.scan(request.keyspace(), range()));
    return Exit.OK.code();
  }

  private void checkOptions() {
    output.check();
    if (position != null && (reverse ? end : start) != null) {
      throw CommandFailed.usage(
          (reverse ? "--end" : "--start") + " and --continue are mutually exclusive",
          "leave one out");
    }
  }

  private ScanRange range() {
    ScanRange range =
        ScanRange.prefix(form.bytes(prefix))
            .limit(output.limit())
            .pageRows(output.pageSize())
            .keysOnly(output.omitsValues())
            .reverse(reverse);
    range = start == null ? range : range.from(form.bytes(start));
    range = end == null ? range : range.to(form.bytes(end));
    return position == null ? range : range.from(PagedOutput.position(position));
  }

  private int scan(Keyspace rows, ScanRange range) {
    try (var open = snapshot.open(rows.async(), range)) {
      output.print(terminal, request.json(), open.scanner(), SiblingValues.areIn(rows));
      return Exit.OK.code();
    }
  }
}
