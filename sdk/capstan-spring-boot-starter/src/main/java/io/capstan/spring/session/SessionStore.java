package io.capstan.spring.session;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Entry;
import io.capstan.Keyspace;
import io.capstan.Level;
import io.capstan.Session;
import io.capstan.spring.codec.KeyText;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * The rows of sessions. Every read is STRONG, and every save after the first is conditional, so
 * nothing can restore a deleted session. Thread-safe.
 */
final class SessionStore {
  /** Each conflict means that another request of the same session has succeeded. */
  private static final int CONFLICTS_MAX = 500;

  private final Keyspace<String, SessionRow> rows;
  private final PrincipalIndex index;

  SessionStore(Capstan client, String keyspace) {
    // Logins must not raise the floors of the application's own SESSION reads.
    Session own = client.newSession();
    this.rows = client.keyspace(keyspace, Codec.utf8(), SessionRow.CODEC).in(own).at(Level.STRONG);
    this.index = new PrincipalIndex(client.keyspace(keyspace).in(own).at(Level.STRONG));
  }

  Optional<SessionRow> find(SessionId id) {
    return rows.get(id.key()).filter(id::matches);
  }

  /** Returns a user's sessions by their keys. */
  Map<String, SessionRow> findByUser(String name) {
    String principal = KeyText.of(name);
    Map<String, SessionRow> found = new HashMap<>();
    // Separate reads, because a snapshot of busy rows can conflict with their writers.
    for (String key : index.keysOf(principal)) {
      rows.get(key)
          .filter(row -> row.principal().equals(principal))
          .ifPresent(row -> found.put(key, row));
    }
    return found;
  }

  /** Deletes a session, even if a concurrent request has just changed its ID. */
  void delete(SessionId id) {
    // getAndDelete is conditional for large rows, so the session's own writes could starve it.
    Optional<SessionRow> last = rows.get(id.key());
    rows.delete(id.key());
    last.ifPresent(row -> index.remove(id.key(), row));
  }

  SessionRow create(SessionRow empty, SessionDelta delta) {
    String key = delta.newId().key();
    SessionRow row = delta.applyTo(empty);
    index.add(key, row);
    rows.put(key, row, row.ttl());
    return row;
  }

  /**
   * Merges a request's changes into the current row.
   *
   * @param loaded the row that the request saw
   * @return the resulting row, or empty if the session has ended or has another ID
   */
  Optional<SessionRow> update(SessionRow loaded, SessionDelta delta) {
    if (!delta.renews(loaded)) {
      Optional<SessionRow> merged = merge(loaded, delta);
      if (merged.filter(delta::renews).isEmpty()) {
        return merged;
      }
    }
    return renew(delta);
  }

  /**
   * Writes the changes and keeps the expiry, unless the current row turns out to need a renewal.
   */
  private Optional<SessionRow> merge(SessionRow known, SessionDelta delta) {
    if (delta.isOnlyAccess()) {
      return Optional.of(known);
    }
    UnaryOperator<SessionRow> change =
        row -> delta.appliesTo(row) && !delta.renews(row) ? delta.applyTo(row) : row;
    return rows.update(delta.newId().key(), current -> current.map(change))
        .filter(delta::appliesTo);
  }

  /** Writes the changes together with a TTL, which depends on the current row's timeout. */
  private Optional<SessionRow> renew(SessionDelta delta) {
    String key = delta.newId().key();
    Set<String> indexed = new HashSet<>();
    for (int conflicts = 0; conflicts < CONFLICTS_MAX; conflicts++) {
      Entry<String, SessionRow> current = rows.entry(key).orElse(null);
      if (current == null || !delta.appliesTo(current.value())) {
        return Optional.empty();
      }
      Optional<SessionRow> result =
          delta.renews(current.value())
              ? Optional.of(replace(current, delta, indexed))
              : merge(current.value(), delta);
      if (result.filter(delta::renews).isEmpty()) {
        return result;
      }
    }
    throw new IllegalStateException(
        "the HTTP session was not saved, because "
            + CONFLICTS_MAX
            + " concurrent requests changed it first; repeat the request");
  }

  /** Returns the new row, or the old one after a conflict. */
  private SessionRow replace(
      Entry<String, SessionRow> current, SessionDelta delta, Set<String> indexed) {
    SessionRow next = delta.applyTo(current.value());
    if (indexed.add(PrincipalIndex.entryKey(current.key(), next))) {
      index.add(current.key(), next);
    }
    return rows.replace(current.key(), current.version(), next, next.ttl()).applied()
        ? next
        : current.value();
  }
}
