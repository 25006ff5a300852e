package io.capstan.client.shell.data;

import com.google.protobuf.ByteString;
import io.capstan.client.Admin;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Row;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.index.FieldExtractor;
import io.capstan.index.IndexRange;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The explanation of a query that found no rows. Failures of its own requests are ignored, because
 * the query that the user asked for has succeeded.
 */
record EmptyResult(Admin admin, String keyspace, AsyncKeyspace rows, IndexQuery query) {
  private static final int SHOWN_CHARACTERS_MAX = 60;

  /** Warns of a likely mistake. If there is none, describes the index, except to a program. */
  void explain(Terminal terminal, boolean json) {
    Optional<IndexStatus> index = status();
    Optional<String> mistake = index.flatMap(this::mistake).or(this::otherReading);
    if (mistake.isPresent()) {
      terminal.warn(Bytes.visible("no rows match, " + mistake.get()));
    } else if (!json) {
      terminal.say("no rows match");
      index
          .map(this::notes)
          .orElse(List.of())
          .forEach(note -> terminal.say("    " + Bytes.visible(note)));
    }
  }

  private Optional<String> mistake(IndexStatus index) {
    if (index.getReady()
        && index.getSkippedRows() > 0
        && index.getIndexedRows() + index.getOversizedRows() == 0) {
      return Optional.of(
          "because no row has all the fields of the index (%s); check their spelling and case against: kv scan -k %s --limit 1"
              .formatted(String.join(", ", index.getDefinition().getFieldsList()), keyspace));
    }
    if (query.hasStart()
        && query.hasEnd()
        && IndexRange.of(index.getDefinition(), query).isEmpty()) {
      IndexQuery swapped =
          query.toBuilder().setStart(query.getEnd()).setEnd(query.getStart()).build();
      return Optional.of(
          IndexRange.of(index.getDefinition(), swapped).isEmpty()
              ? "because --from equals --to, and a range excludes its end"
              : "because the bounds are swapped; --from must be the lower one, even with --reverse");
    }
    return Optional.empty();
  }

  private Optional<String> otherReading() {
    return QueryWords.otherReadings(query).stream()
        .filter(reading -> firstRow(reading.query().toBuilder().setKeysOnly(true)).isPresent())
        .findFirst()
        .map(reading -> "but some would with " + reading.advice());
  }

  private List<String> notes(IndexStatus index) {
    List<String> notes = new ArrayList<>(example(index.getDefinition().getFieldsList()));
    if (Stream.concat(query.getEqualList().stream(), Stream.of(query.getStart(), query.getEnd()))
        .anyMatch(value -> value.getText().equals("null"))) {
      notes.add("null was read as text; no query finds a row whose field is null");
    }
    long absent = index.getSkippedRows() + index.getOversizedRows();
    if (absent > 0) {
      notes.add(
          String.format(
              Locale.ROOT,
              "the index omits %s%,d row%s with a missing, null or oversized field; see: kv index list %s",
              index.getSilentShardsCount() > 0 ? "at least " : "",
              absent,
              absent == 1 ? "" : "s",
              keyspace));
    }
    return notes;
  }

  /** Shows the fields of one row, from which the user can see their types and forms. */
  private List<String> example(List<String> fields) {
    IndexQuery.Builder any =
        query.toBuilder().clearEqual().clearStart().clearEnd().clearStartsWith().clearKeysOnly();
    List<String> values =
        firstRow(any)
            .map(row -> FieldExtractor.of(fields).written(ByteString.copyFrom(row.value())))
            .orElse(List.of());
    if (values.isEmpty()) {
      return List.of();
    }
    String example =
        IntStream.range(0, fields.size())
            .mapToObj(i -> describe(fields.get(i), values.get(i)))
            .collect(Collectors.joining(", ", "in one row of the index, ", ""));
    return query.hasStartsWith() && !values.get(query.getEqualCount()).contains("\"")
        ? List.of(example, "--starts-with matches only text; for numbers, use --from and --to")
        : List.of(example);
  }

  private static String describe(String field, String json) {
    String shown =
        json.codePointCount(0, json.length()) <= SHOWN_CHARACTERS_MAX
            ? json
            : json.substring(0, json.offsetByCodePoints(0, SHOWN_CHARACTERS_MAX)) + "...";
    return (field.isEmpty() ? "the value" : field) + " is " + shown;
  }

  /** Returns nothing if the index has been replaced by one that the query does not fit. */
  private Optional<IndexStatus> status() {
    boolean ranged = query.hasStart() || query.hasEnd() || query.hasStartsWith();
    int fields = query.getEqualCount() + (ranged ? 1 : 0);
    return result(admin.listIndexes(keyspace, admin.deadline())).orElse(List.of()).stream()
        .filter(index -> index.getDefinition().getName().equals(query.getIndex()))
        .filter(index -> index.getDefinition().getFieldsCount() >= fields)
        .findAny();
  }

  private Optional<Row> firstRow(IndexQuery.Builder other) {
    return result(rows.query(other.build(), 1, null).nextPage())
        .flatMap(page -> page.rows().stream().findFirst());
  }

  private static <T> Optional<T> result(CompletionStage<T> request) {
    return request
        .handle((value, failure) -> Optional.ofNullable(value))
        .toCompletableFuture()
        .join();
  }
}
