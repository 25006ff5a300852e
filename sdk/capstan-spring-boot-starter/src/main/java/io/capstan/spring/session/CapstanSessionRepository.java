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
    var row = new SessionRow(id.secret(), now, now, timeout, "", Map.of());
    return new StoredSession(new SessionStore.State(id.key(), row, now), codec, /* isNew= */ true);
  }

  @Override
  public void save(StoredSession session) {
    session.saveTo(store);
  }

  @Override
  public @Nullable StoredSession findById(String text) {
    return SessionId.parse(text).flatMap(store::find).map(this::loaded).orElse(null);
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
    return store.findByUser(value).stream()
        .map(this::loaded)
        .collect(Collectors.toMap(StoredSession::getId, session -> session));
  }

  private StoredSession loaded(SessionStore.State state) {
    return new StoredSession(state, codec, /* isNew= */ false);
  }
}
