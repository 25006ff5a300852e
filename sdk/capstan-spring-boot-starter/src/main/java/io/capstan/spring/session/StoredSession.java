package io.capstan.spring.session;

import io.capstan.OutcomeUnknownException;
import io.capstan.PendingWrite;
import io.capstan.UnavailableException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.session.Session;

/** One request's view of a session, which tracks the request's changes. Thread-safe. */
final class StoredSession implements Session {
  private final AttributeCodec codec;
  private final Map<String, Optional<Object>> values = new HashMap<>();
  private final Set<String> changed = new HashSet<>();
  private final Instant loaded = Instant.now().truncatedTo(ChronoUnit.MILLIS);
  private SessionRow row;
  private SessionId id;
  private Instant savedAccess;
  private boolean isNew;
  private @Nullable OutcomeUnknownException unknownCreation;
  private Optional<Instant> accessed = Optional.empty();
  private Optional<Duration> timeout = Optional.empty();

  StoredSession(SessionStore.State state, AttributeCodec codec, boolean isNew) {
    this.id = new SessionId(state.key(), state.row().secret());
    this.row = state.row();
    this.savedAccess = state.accessed();
    this.codec = codec;
    this.isNew = isNew;
  }

  /** Saves the changes, or discards them if the session has ended or has another ID. */
  synchronized void saveTo(SessionStore store) {
    if (unknownCreation != null) {
      // The row may have been created and deleted since, so another creation could undo a logout.
      throw new IllegalStateException(
          "the HTTP session was not saved, because its first save had an unknown outcome; create a new session",
          unknownCreation);
    }
    SessionDelta delta = delta();
    try {
      row = isNew ? store.create(row, delta) : store.update(row, delta).orElse(row);
    } catch (UnavailableException | OutcomeUnknownException e) {
      if (isNew && e instanceof OutcomeUnknownException unknown) {
        unknownCreation = unknown;
      }
      if (isNew || !delta.isOnlyAccess() || delta.isBackdated()) {
        throw e;
      }
      // The next request renews the TTL.
      e.pendingWrite().ifPresent(PendingWrite::forget);
    }
    // A discarded ID must not replace the cookie that a concurrent login has set.
    id = new SessionId(id.key(), row.secret());
    savedAccess = delta.lastAccess();
    isNew = false;
    accessed = Optional.empty();
    timeout = Optional.empty();
    changed.clear();
  }

  private SessionDelta delta() {
    Map<String, Optional<byte[]>> attributes = new HashMap<>();
    changed.forEach(name -> attributes.put(name, value(name).map(codec::encode)));
    return new SessionDelta(
        new SessionId(id.key(), row.secret()),
        id,
        savedAccess,
        accessed,
        timeout,
        attributes,
        codec);
  }

  private Optional<Object> value(String name) {
    return values.computeIfAbsent(name, absent -> codec.decode(row.attributes(), name));
  }

  @Override
  public synchronized String getId() {
    return id.text();
  }

  @Override
  public synchronized String changeSessionId() {
    id = id.rotate();
    return id.text();
  }

  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // the interface's signature
  public synchronized <T> @Nullable T getAttribute(String name) {
    return (T) value(name).orElse(null);
  }

  @Override
  public synchronized Set<String> getAttributeNames() {
    Set<String> names = new HashSet<>(row.attributes().keySet());
    names.addAll(values.keySet());
    names.removeIf(name -> value(name).isEmpty());
    return names;
  }

  @Override
  public synchronized void setAttribute(String name, @Nullable Object value) {
    values.put(name, Optional.ofNullable(value));
    if (value != null || row.attributes().containsKey(name)) {
      changed.add(name);
    }
  }

  @Override
  public void removeAttribute(String name) {
    setAttribute(name, null);
  }

  @Override
  public synchronized Instant getCreationTime() {
    return row.created();
  }

  @Override
  public synchronized void setLastAccessedTime(Instant time) {
    Instant exact = time.truncatedTo(ChronoUnit.MILLIS);
    accessed = Optional.of(isClockBehind(exact) ? savedAccess : exact);
  }

  /**
   * Returns true if a current time precedes the saved access only because another instance's clock
   * is slightly ahead. A larger lead is overwritten, because it would suspend the renewals.
   */
  private boolean isClockBehind(Instant time) {
    return !time.isBefore(loaded)
        && time.isBefore(savedAccess)
        && savedAccess.isBefore(time.plus(row.renewalInterval()));
  }

  @Override
  public synchronized Instant getLastAccessedTime() {
    return accessed.orElse(savedAccess);
  }

  @Override
  public synchronized void setMaxInactiveInterval(Duration interval) {
    timeout = interval.equals(row.timeout()) ? Optional.empty() : Optional.of(interval);
  }

  @Override
  public synchronized Duration getMaxInactiveInterval() {
    return timeout.orElse(row.timeout());
  }

  @Override
  public synchronized boolean isExpired() {
    return SessionRow.isExpired(getLastAccessedTime(), getMaxInactiveInterval());
  }
}
