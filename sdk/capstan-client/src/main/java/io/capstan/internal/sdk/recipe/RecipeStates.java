package io.capstan.internal.sdk.recipe;

import io.capstan.client.Session;
import io.capstan.v1.KeyRange;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The state that one client's callers of a queue or lock share, whichever objects they call. It
 * only saves requests: callers that hold an evicted state continue like a separate client.
 * Thread-safe.
 */
public final class RecipeStates {
  private static final int STATES_MAX = 256;

  // Guarded by this. The least recently used state comes first.
  private final Map<Object, QueueClaims> queues = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<Object, Waiters> locks = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<Object, LockPollers> pollers = new LinkedHashMap<>(16, 0.75f, true);

  /** Returns the state for workers that can share requests: those of one session and deadline. */
  public QueueClaims claims(String keyspace, KeyRange rows, Duration deadline, Session session) {
    return get(queues, List.of(keyspace, rows, deadline, session), () -> new QueueClaims(rows));
  }

  public Waiters waiters(String keyspace, KeyRange rows) {
    return get(locks, List.of(keyspace, rows), () -> new Waiters(rows));
  }

  public LockPollers pollers(String keyspace, KeyRange rows) {
    return get(pollers, List.of(keyspace, rows), LockPollers::new);
  }

  private synchronized <T> T get(Map<Object, T> states, Object key, Supplier<T> create) {
    T state = states.computeIfAbsent(key, absent -> create.get());
    if (states.size() > STATES_MAX) {
      states.remove(states.keySet().iterator().next());
    }
    return state;
  }
}
