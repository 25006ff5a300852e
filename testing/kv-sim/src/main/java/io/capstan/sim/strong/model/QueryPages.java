package io.capstan.sim.strong.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The translation of a query's consecutive pages into claims about every key of a keyspace. */
public final class QueryPages {
  private final Query query;
  private final List<Key> keys;
  private final Verdict verdict;
  private Query.@Nullable Place reached;

  /** The part of a query's results after one place, and up to another. Null is unbounded. */
  record Span(Query query, Query.@Nullable Place after, Query.@Nullable Place last) {
    boolean contains(Key key, String value) {
      return query
          .place(key, value)
          .filter(place -> after == null || query.order().compare(after, place) < 0)
          .filter(place -> last == null || query.order().compare(place, last) <= 0)
          .isPresent();
    }

    @Override
    public String toString() {
      return query + (after == null ? "" : " after " + after) + (last == null ? "" : " to " + last);
    }
  }

  /** A returned row. The value is null if the query asked only for keys. */
  public record Found(String key, @Nullable String value) {}

  public QueryPages(Query query, List<Key> keys, Verdict verdict) {
    this.query = query;
    this.keys = keys;
    this.verdict = verdict;
  }

  /**
   * Checks the order of the next page, and returns its claims: each row has its value, and no other
   * row is in the span that the page covers. Without values, a page must be the only one.
   */
  public List<Action> claims(List<Found> rows, boolean isLast) {
    Query.Place after = reached;
    List<Action> claims = new ArrayList<>();
    List<Key> omitted = new ArrayList<>(keys);
    for (Found row : rows) {
      Optional<Key> key = omitted.stream().filter(each -> each.name().equals(row.key)).findAny();
      verdict.require(
          key.isPresent(), () -> query + " returned a foreign or repeated row: " + rows);
      key.ifPresent(omitted::remove);
      key.ifPresent(found -> claims.add(returned(found, row.value, rows)));
    }
    if (isLast || !rows.isEmpty()) {
      Span covered = new Span(query, after, isLast ? null : reached);
      omitted.forEach(key -> claims.add(new Action.Match(key, covered, false)));
    }
    return claims;
  }

  private Action returned(Key key, @Nullable String value, List<Found> page) {
    Span rest = new Span(query, reached, null);
    if (value == null) {
      return new Action.Match(key, rest, true);
    }
    verdict.require(
        rest.contains(key, value),
        () ->
            "%s returned %s, which does not match or is out of order: %s"
                .formatted(query, key, page));
    reached = query.place(key, value).orElse(reached);
    return new Action.Read(key, value);
  }
}
