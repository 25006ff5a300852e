package io.capstan.client.shell.data;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.ScanPosition;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.v1.IndexQuery;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv index query} command, which prints rows in the order of an index. */
@Command(
    name = "query",
    description = "Prints the rows that match, in the order of the index, as KEY, tab, VALUE.",
    footer = {
      "%nThe index in the examples is on /status and /created.",
      "%nExamples:",
      "  kv index query orders by-status open",
      "  kv index query orders by-status open --from 2026-03-01 --to 2026-04-01",
      "  kv index query orders by-status open --reverse --limit 20",
      "  kv index query orders by-status --starts-with ship --count",
      "  kv index query orders by-status open --tag ann",
      "%nThe values 42 and true are a number and a boolean, and '\"42\"' is text, as is any other",
      "word. If no row matches but another reading of a value would, a warning says so.",
      "The exit code is 0 even if no row matches. An unknown or unfinished index is an error.",
      "Rows are read page by page, as by kv scan. At level strong, each page reflects one instant.",
      "A row that changes between two pages can appear twice or never, except with --snapshot."
    })
public final class IndexQueryCommand implements Callable<Integer> {
  @Mixin private ClientFlags client = new ClientFlags();
  @Mixin private KeyForm form = new KeyForm();
  @Mixin private PagedOutput output = new PagedOutput();
  @Mixin private SnapshotFlags snapshot = new SnapshotFlags();

  @Parameters(index = "0", paramLabel = "KEYSPACE", description = "The keyspace.")
  private String keyspace = "";

  @Parameters(index = "1", paramLabel = "INDEX", description = "The name of the index.")
  private String index = "";

  @Parameters(
      index = "2..*",
      paramLabel = "VALUE",
      description = "The values of the index's first fields; default: any.")
  private @Nullable List<String> values;

  @Option(
      names = {"--from", "--start"},
      paramLabel = "VALUE",
      description = "The least value of the next field, inclusive.")
  private @Nullable String from;

  @Option(
      names = {"--to", "--end"},
      paramLabel = "VALUE",
      description = "The end of the next field's values, exclusive.")
  private @Nullable String to;

  @Option(
      names = "--starts-with",
      paramLabel = "TEXT",
      description = "The text with which the next field begins; it needs no JSON quotes.")
  private @Nullable String prefix;

  @Option(
      names = "--tag",
      paramLabel = "TAG",
      description = "Only rows with this hash tag, which is encoded like a key; reads one shard.")
  private @Nullable String tag;

  @Option(names = "--reverse", description = "From the last match to the first.")
  private boolean reverse;

  @Option(
      names = "--continue",
      paramLabel = "POSITION",
      description = "Resumes a query that reached its --limit. Give the same conditions and order.")
  private @Nullable String position;

  private final Terminal terminal;

  public IndexQueryCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    output.check();
    IndexQuery query = query();
    ScanPosition after = position == null ? null : PagedOutput.position(position);
    return client.withClient(
        terminal,
        connected -> {
          AsyncKeyspace rows = connected.keyspace(keyspace).with(client.options()).async();
          if (print(rows, query, after) == 0 && after == null) {
            new EmptyResult(connected.admin(), keyspace, rows, query)
                .explain(terminal, client.json());
          }
          return Exit.OK.code();
        });
  }

  private IndexQuery query() {
    if (prefix != null && (from != null || to != null)) {
      throw CommandFailed.usage(
          "--starts-with cannot be combined with --from or --to", "give a prefix or a range");
    }
    IndexQuery.Builder query =
        IndexQuery.newBuilder()
            .setIndex(index)
            .setReverse(reverse)
            .setLimit(output.pageSize())
            .setKeysOnly(output.omitsValues());
    if (values != null) {
      values.forEach(value -> query.addEqual(QueryWords.value(value)));
    }
    if (from != null) {
      query.setStart(QueryWords.value(from));
    }
    if (to != null) {
      query.setEnd(QueryWords.value(to));
    }
    if (prefix != null) {
      query.setStartsWith(prefix);
    }
    return (tag == null ? query : query.setTag(QueryWords.tag(form.bytes(tag)))).build();
  }

  private long print(AsyncKeyspace rows, IndexQuery query, @Nullable ScanPosition after) {
    long limit = output.limit();
    try (var open =
        snapshot.open(
            rows,
            rows.query(query, limit, after),
            held -> held.scanner(rows, query, limit, after))) {
      return output.print(terminal, client.json(), open.scanner(), false);
    }
  }
}
