package io.capstan.sim.strong.model;

import com.google.protobuf.ByteString;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexValue;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A query of an index, which the model evaluates by filtering and sorting rows. It shares no code
 * with the server's extractor, encoding or ranges.
 *
 * @param tag the hash tag of all rows, without its braces
 */
public record Query(
    Index index, List<Object> equal, Bounds bounds, @Nullable String tag, boolean reverse) {
  /** The condition on the field after the equal ones. */
  record Bounds(@Nullable Object start, @Nullable Object end, @Nullable String prefix) {
    static final Bounds NONE = new Bounds(null, null, null);

    static Bounds any(String field, RandomGenerator random) {
      Object one = Documents.anyValue(field, random);
      Object other = Documents.anyValue(field, random);
      boolean isRange =
          Documents.kind(one) == Documents.kind(other) && Documents.compare(one, other) < 0;
      if (isRange) {
        return new Bounds(one, other, null);
      }
      if (one instanceof String text && random.nextBoolean()) {
        return new Bounds(null, null, text.substring(0, random.nextInt(text.length() + 1)));
      }
      return random.nextBoolean() ? new Bounds(one, null, null) : new Bounds(null, one, null);
    }

    boolean contain(Object value) {
      return (start == null || (sameKind(start, value) && Documents.compare(start, value) <= 0))
          && (end == null || (sameKind(end, value) && Documents.compare(value, end) < 0))
          && (prefix == null || (value instanceof String text && text.startsWith(prefix)));
    }

    private static boolean sameKind(Object one, Object other) {
      return Documents.kind(one) == Documents.kind(other);
    }
  }

  /** A row's place in the results. */
  record Place(List<Object> fields, String key) {}

  /** Returns a query for all rows of an index. */
  public static Query all(Index index) {
    return new Query(index, List.of(), Bounds.NONE, null, false);
  }

  public static Query any(Index index, @Nullable String tag, RandomGenerator random) {
    int equalFields = random.nextInt(5) < 3 ? 0 : random.nextInt(index.fields.size()) + 1;
    List<Object> equal = new ArrayList<>();
    for (String field : index.fields.subList(0, equalFields)) {
      equal.add(Documents.anyValue(field, random));
    }
    Bounds bounds =
        equalFields < index.fields.size() && random.nextInt(3) == 0
            ? Bounds.any(index.fields.get(equalFields), random)
            : Bounds.NONE;
    return new Query(index, equal, bounds, tag, random.nextInt(3) == 0);
  }

  /** Returns the place of a row's first match, or empty if the row does not match. */
  Optional<Place> place(Key key, String value) {
    if (tag != null && !key.name().contains("{" + tag + "}")) {
      return Optional.empty();
    }
    return Documents.tuples(value, index.fields).stream()
        .filter(this::matches)
        .map(fields -> new Place(fields, key.name()))
        .min(order());
  }

  private boolean matches(List<Object> fields) {
    return compare(equal, fields) == 0
        && (equal.size() == fields.size() || bounds.contain(fields.get(equal.size())));
  }

  Comparator<Place> order() {
    Comparator<Place> ascending =
        Comparator.comparing(Place::fields, Query::compare).thenComparing(Place::key);
    return reverse ? ascending.reversed() : ascending;
  }

  /** Compares as many fields as the first list has. */
  private static int compare(List<Object> first, List<Object> second) {
    int order = 0;
    for (int i = 0; order == 0 && i < first.size(); i++) {
      order = Documents.compare(first.get(i), second.get(i));
    }
    return order;
  }

  public IndexQuery.Builder toProto() {
    var query = IndexQuery.newBuilder().setIndex(index.indexName()).setReverse(reverse);
    equal.forEach(value -> query.addEqual(toProto(value)));
    Optional.ofNullable(bounds.start).map(Query::toProto).ifPresent(query::setStart);
    Optional.ofNullable(bounds.end).map(Query::toProto).ifPresent(query::setEnd);
    Optional.ofNullable(bounds.prefix).ifPresent(query::setStartsWith);
    Optional.ofNullable(tag).map(ByteString::copyFromUtf8).ifPresent(query::setTag);
    return query;
  }

  private static IndexValue toProto(Object value) {
    var proto = IndexValue.newBuilder();
    if (value instanceof Boolean flag) {
      return proto.setBoolean(flag).build();
    }
    return value instanceof BigDecimal
        ? proto.setNumber(value.toString()).build()
        : proto.setText(value.toString()).build();
  }
}
