package io.capstan.sim.strong.model;

import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The indexes that a keyspace can have. */
public enum Index {
  BY_STATUS(Documents.STATUS, Documents.RANK),
  BY_RANK(Documents.RANK),
  BY_LABEL(Documents.LABELS, Documents.STATUS);

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  final List<String> fields;

  Index(String... fields) {
    this.fields = List.of(fields);
  }

  public String indexName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  public static Index named(String indexName) {
    return valueOf(indexName.toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  public List<String> pointers() {
    return fields.stream().map(field -> "/" + field).toList();
  }

  /** Returns the row key of each entry that the given rows have, in the order of the index. */
  public List<String> keysOfEntries(Map<String, String> rows) {
    return rows.entrySet().stream()
        .flatMap(row ->
            Documents.tuples(row.getValue(), fields).stream()
                .map(tuple -> new Query.Place(tuple, row.getKey())))
        .sorted(Query.all(this).order())
        .map(Query.Place::key)
        .toList();
  }
}
