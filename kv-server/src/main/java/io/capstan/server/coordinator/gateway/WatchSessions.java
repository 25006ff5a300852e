package io.capstan.server.coordinator.gateway;

import io.capstan.session.SessionToken;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The sessions in which a node's watches read, one per keyspace incarnation. Watches share their
 * polls, so only a shared session covers every page that a watch receives. Thread-safe.
 *
 * <p>A session lasts while a watch or a poll refers to it. A later watch begins with a read of each
 * shard, which covers any page that was buffered in an earlier session.
 */
final class WatchSessions {
  private final Map<Integer, WeakReference<Session>> sessions = new HashMap<>();

  /** The floors of all pages that were read so far. Thread-safe. */
  static final class Session {
    private @Nullable SessionToken token;

    synchronized void merge(SessionToken seen) {
      token = token == null ? seen : token.merge(seen);
    }

    synchronized Optional<SessionToken> token() {
      return Optional.ofNullable(token);
    }
  }

  synchronized Session of(int keyspaceIncarnation) {
    WeakReference<Session> known = sessions.get(keyspaceIncarnation);
    Session session = known == null ? null : known.get();
    if (session == null) {
      sessions.values().removeIf(each -> each.refersTo(null));
      session = new Session();
      sessions.put(keyspaceIncarnation, new WeakReference<>(session));
    }
    return session;
  }
}
