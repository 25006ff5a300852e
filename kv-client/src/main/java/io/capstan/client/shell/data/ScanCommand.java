package io.capstan.client.shell.data;

import io.capstan.client.Keyspace;
import io.capstan.client.Receipt;
import io.capstan.client.Row;
import io.capstan.client.ScanPage;
import io.capstan.client.ScanPosition;
import io.capstan.client.ScanRange;
import io.capstan.client.Scanner;
import io.capstan.client.TransactionContext;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.TuplesFlag;
import io.capstan.limits.Limits;
import io.capstan.util.JsonWriter;
import java.util.ArrayList;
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
  @Mixin private TuplesFlag tuples = new TuplesFlag();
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
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of rows; default: no limit.")
  private long limit;

  @Option(
      names = "--page-size",
      paramLabel = "N",
      defaultValue = "256",
      description = "Maximum rows per page, up to 1000; default: ${DEFAULT-VALUE}.")
  private int pageSize = 256;

  @Option(
      names = "--continue",
      paramLabel = "POSITION",
      description =
          "Resumes a scan that reached its --limit. Give the same PREFIX and --end, or with"
              + " --reverse the same PREFIX and --start.")
  private @Nullable String position;

  @Option(names = "--keys-only", description = "Prints keys only.")
  private boolean keysOnly;

  @Option(names = "--values-only", description = "Prints values only, one per line.")
  private boolean valuesOnly;

  @Option(names = "--count", description = "Prints the number of rows only.")
  private boolean count;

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
    List<Row> rows = transaction.scan(request.keyspace(), range());
    if (count) {
      printCount(new Answers(terminal, request.json()), rows.size(), List.of());
    } else {
      var printer = new RowPrinter(terminal, request.json(), keysOnly, valuesOnly, tuples);
      rows.forEach(printer::print);
      printer.finish();
    }
    return Exit.OK.code();
  }

  private void checkOptions() {
    if ((keysOnly ? 1 : 0) + (valuesOnly ? 1 : 0) + (count ? 1 : 0) > 1) {
      throw CommandFailed.usage(
          "--keys-only, --values-only and --count are mutually exclusive", "leave all but one out");
    }
    if (limit < 0) {
      throw CommandFailed.usage("--limit " + limit + " is negative", "use 0 for no limit");
    }
    if (pageSize < 1 || pageSize > Limits.SCAN_ROWS_MAX) {
      throw CommandFailed.usage(
          "--page-size " + pageSize + " is not between 1 and " + Limits.SCAN_ROWS_MAX,
          "choose a page size in that range");
    }
    if (position != null && (reverse ? end : start) != null) {
      throw CommandFailed.usage(
          (reverse ? "--end" : "--start") + " and --continue are mutually exclusive",
          "leave one out");
    }
  }

  private ScanRange range() {
    ScanRange range =
        ScanRange.prefix(form.bytes(prefix))
            .limit(limit)
            .pageRows(pageSize)
            .keysOnly(keysOnly || count)
            .reverse(reverse);
    range = start == null ? range : range.from(form.bytes(start));
    range = end == null ? range : range.to(form.bytes(end));
    return position == null ? range : range.from(ScanPosition.parse(position));
  }

  private int scan(Keyspace rows, ScanRange range) {
    try (var open = snapshot.open(rows.async(), range)) {
      return print(rows, open.scanner());
    }
  }

  private int print(Keyspace rows, Scanner scanner) {
    boolean siblings = SiblingValues.areIn(rows);
    var printer = new RowPrinter(terminal, request.json(), keysOnly, valuesOnly, tuples);
    var answers = new Answers(terminal, request.json());
    List<Receipt> receipts = new ArrayList<>();
    long total = 0;
    ScanPage page;
    do {
      page = scanner.nextPage().toCompletableFuture().join();
      total += page.rows().size();
      if (!count) {
        page.rows()
            .forEach(siblings ? row -> SiblingValues.printScanned(printer, row) : printer::print);
      }
      receipts.addAll(page.receipts());
    } while (!page.last()
        && !terminal.out().checkError()
        && !Thread.currentThread().isInterrupted());
    printer.finish();
    if (count) {
      printCount(answers, total, receipts);
    } else if (!receipts.isEmpty()) {
      answers.print(receipts, json -> {}, () -> {});
    }
    if (page.last()) {
      page.next().ifPresent(this::printContinuation);
    }
    return Exit.OK.code();
  }

  private void printContinuation(ScanPosition next) {
    if (request.json()) {
      JsonWriter.print(terminal.out(), json -> json.field("continue", next.toString()));
    } else {
      terminal.say("more rows may follow: --continue " + next);
    }
  }

  private void printCount(Answers answers, long total, List<Receipt> receipts) {
    answers.print(
        receipts, json -> json.field("count", total), () -> answers.line(Long.toString(total)));
  }
}
