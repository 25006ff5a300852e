package io.capstan.spring.session;

import io.capstan.Capstan;
import io.capstan.CapstanException;
import io.capstan.Codec;
import io.capstan.Entry;
import io.capstan.Keyspace;
import io.capstan.Level;
import io.capstan.PendingWrite;
import io.capstan.Session;
import io.capstan.spring.codec.KeyText;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * The rows of sessions. Every read is STRONG, and every save after the first is conditional, so
 * nothing can restore a deleted session. Thread-safe.
 *
 * <p>An access that renews no TTL goes to the row <code>{KEY}/accessed</code>, as epoch
 * milliseconds in decimal text. That write is small, cannot conflict, and is in the session's
 * shard. The last access is the later one of both rows, so release 4, which ignores this row, can
 * share sessions.
 */
final class SessionStore {
  /** Each conflict means that another request of the same session has succeeded. */
  private static final int CONFLICTS_MAX = 500;

  /** The TTL of an access to a session that never expires. */
  private static final Duration ACCESS_TTL = Duration.ofDays(30);

  private static final Log LOG = LogFactory.getLog(SessionStore.class);

  /** A session's row, with its exact last access. */
  record State(String key, SessionRow row, Instant accessed) {}

  private final Keyspace<String, byte[]> bytes;
  private final Keyspace<String, SessionRow> rows;
  private final PrincipalIndex index;

  SessionStore(Capstan client, String keyspace) {
    // Logins must not raise the floors of the application's own SESSION reads.
    Session own = client.newSession();
    this.bytes = client.keyspace(keyspace, Codec.utf8(), Codec.bytes()).in(own).at(Level.STRONG);
    this.rows = client.keyspace(keyspace, Codec.utf8(), SessionRow.CODEC).in(own).at(Level.STRONG);
    this.index = new PrincipalIndex(client.keyspace(keyspace).in(own).at(Level.STRONG));
  }

  Optional<State> find(SessionId id) {
    return load(id.key()).filter(state -> id.matches(state.row()));
  }

  List<State> findByUser(String name) {
    String principal = KeyText.of(name);
    // Separate reads, because a snapshot of busy rows in several shards can conflict with writers.
    return index.keysOf(principal).stream()
        .flatMap(key -> load(key).stream())
        .filter(state -> state.row().principal().equals(principal))
        .toList();
  }

  /** Reads a session. If it has expired, deletes it, so that no slow request can revive it. */
  private Optional<State> load(String key) {
    Map<String, byte[]> found = bytes.getAll(List.of(key, accessKey(key)));
    byte[] stored = found.get(key);
    if (stored == null) {
      return Optional.empty();
    }
    SessionRow row = SessionRow.CODEC.decode(stored);
    Instant accessed =
        Optional.ofNullable(found.get(accessKey(key)))
            .map(millis -> Instant.ofEpochMilli(Codec.number().decode(millis)))
            .filter(row.accessed()::isBefore)
            .orElse(row.accessed());
    if (SessionRow.isExpired(accessed, row.timeout())) {
      ifPossible(() -> rows.delete(key));
      return Optional.empty();
    }
    return Optional.of(new State(key, row, accessed));
  }

  /** Deletes a session, even if a concurrent request has just changed its ID. */
  void delete(SessionId id) {
    // getAndDelete is conditional for large rows, so the session's own writes could starve it.
    Optional<SessionRow> last = rows.get(id.key());
    rows.delete(id.key());
    if (last.isPresent()) {
      ifPossible(() -> {
        index.remove(id.key(), last.get());
        bytes.delete(accessKey(id.key()));
      });
    }
  }

  SessionRow create(SessionRow empty, SessionDelta delta) {
    String key = delta.newId().key();
    SessionRow row = delta.applyTo(empty).accessedAt(delta.lastAccess());
    index.add(key, row);
    rows.put(key, row, row.remainingTtl());
    return row;
  }

  /**
   * Merges a request's changes into the current row.
   *
   * @param loaded the row that the request saw
   * @return the resulting row, or empty if the session has ended or has another ID
   */
  Optional<SessionRow> update(SessionRow loaded, SessionDelta delta) {
    Optional<SessionRow> saved = delta.renews(loaded) ? renew(delta) : mergeOrRenew(loaded, delta);
    if (saved.isPresent() && delta.isBackdated()) {
      putAccess(saved.get(), delta);
    } else if (saved.isPresent() && delta.isLaterThan(saved.get())) {
      ifPossible(() -> putAccess(saved.get(), delta));
    }
    return saved;
  }

  private void putAccess(SessionRow row, SessionDelta delta) {
    bytes.put(
        accessKey(delta.newId().key()),
        Codec.number().encode(delta.lastAccess().toEpochMilli()),
        row.ttl().isZero() ? ACCESS_TTL : row.ttl());
  }

  private static String accessKey(String key) {
    return "{" + key + "}/accessed";
  }

  /** Makes a write whose loss must not fail the request, for example on a full disk. */
  private static void ifPossible(Runnable write) {
    try {
      write.run();
    } catch (CapstanException e) {
      e.pendingWrite().ifPresent(PendingWrite::forget);
      LOG.debug("Skipping an optional write of an HTTP session", e);
    }
  }

  private Optional<SessionRow> mergeOrRenew(SessionRow loaded, SessionDelta delta) {
    Optional<SessionRow> merged = merge(loaded, delta);
    return merged.filter(delta::renews).isEmpty() ? merged : renew(delta);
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
    return rows.replace(current.key(), current.version(), next, next.remainingTtl()).applied()
        ? next
        : current.value();
  }
}
