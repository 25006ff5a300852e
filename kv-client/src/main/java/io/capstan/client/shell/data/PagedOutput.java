package io.capstan.client.shell.data;

import io.capstan.client.Receipt;
import io.capstan.client.Row;
import io.capstan.client.ScanPage;
import io.capstan.client.ScanPosition;
import io.capstan.client.Scanner;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.TuplesFlag;
import io.capstan.error.CapstanException;
import io.capstan.limits.Limits;
import io.capstan.util.JsonWriter;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options and the output of the commands that print rows page by page. */
final class PagedOutput {
  @Mixin private TuplesFlag tuples = new TuplesFlag();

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

  @Option(names = "--keys-only", description = "Prints keys only.")
  private boolean keysOnly;

  @Option(names = "--values-only", description = "Prints values only, one per line.")
  private boolean valuesOnly;

  @Option(names = "--count", description = "Prints the number of rows only.")
  private boolean count;

  long limit() {
    return limit;
  }

  int pageSize() {
    return pageSize;
  }

  boolean omitsValues() {
    return keysOnly || count;
  }

  void check() {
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
  }

  /** Prints rows that have already been read. */
  void print(Terminal terminal, boolean json, List<Row> rows) {
    if (count) {
      printCount(new Answers(terminal, json), rows.size(), List.of());
    } else {
      var printer = new RowPrinter(terminal, json, keysOnly, valuesOnly, tuples);
      rows.forEach(printer::print);
      printer.finish();
    }
  }

  /**
   * Reads and prints all pages, and returns the number of rows.
   *
   * @param siblings whether the keyspace keeps siblings
   */
  long print(Terminal terminal, boolean json, Scanner scanner, boolean siblings) {
    var printer = new RowPrinter(terminal, json, keysOnly, valuesOnly, tuples);
    var answers = new Answers(terminal, json);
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
      answers.print(receipts, fields -> {}, () -> {});
    }
    if (page.last()) {
      page.next().ifPresent(next -> printContinuation(terminal, json, next));
    }
    return total;
  }

  /** Parses the argument of {@code --continue}. */
  static ScanPosition position(String text) {
    try {
      return ScanPosition.parse(text);
    } catch (CapstanException malformed) {
      throw CommandFailed.usage(
          malformed, "copy it from the last run's output, or leave out --continue to start over");
    }
  }

  private static void printContinuation(Terminal terminal, boolean json, ScanPosition next) {
    if (json) {
      JsonWriter.print(terminal.out(), fields -> fields.field("continue", next.toString()));
    } else {
      terminal.say("more rows may follow: --continue " + next);
    }
  }

  private static void printCount(Answers answers, long total, List<Receipt> receipts) {
    answers.print(
        receipts, json -> json.field("count", total), () -> answers.line(Long.toString(total)));
  }
}
