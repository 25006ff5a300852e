package io.capstan.spring.session;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.session.FindByIndexNameSessionRepository;

/** A Spring Session repository whose sessions expire by TTL. It publishes no session events. */
final class CapstanSessionRepository implements FindByIndexNameSessionRepository<StoredSession> {
  private final SessionStore store;
  private final AttributeCodec codec;
  private final Duration timeout;

  CapstanSessionRepository(SessionStore store, AttributeCodec codec, Duration timeout) {
    this.store = store;
    this.codec = codec;
    this.timeout = timeout;
  }

  @Override
  public StoredSession createSession() {
    SessionId id = SessionId.random();
    Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    return new StoredSession(
        id.key(),
        new SessionRow(id.secret(), now, now, timeout, "", Map.of()),
        codec,
        /* isNew= */ true);
  }

  @Override
  public void save(StoredSession session) {
    session.saveTo(store);
  }

  @Override
  public @Nullable StoredSession findById(String text) {
    return SessionId.parse(text)
        .flatMap(id -> store.find(id).map(row -> loaded(id.key(), row)))
        .orElse(null);
  }

  @Override
  public void deleteById(String text) {
    SessionId.parse(text).ifPresent(store::delete);
  }

  @Override
  public Map<String, StoredSession> findByIndexNameAndIndexValue(String index, String value) {
    if (!PRINCIPAL_NAME_INDEX_NAME.equals(index)) {
      return Map.of();
    }
    return store.findByUser(value).entrySet().stream()
        .map(row -> loaded(row.getKey(), row.getValue()))
        .collect(Collectors.toMap(StoredSession::getId, session -> session));
  }

  private StoredSession loaded(String key, SessionRow row) {
    return new StoredSession(key, row, codec, /* isNew= */ false);
  }
}
