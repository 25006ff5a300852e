package io.capstan;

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
final class RecipeStates {
  private static final int STATES_MAX = 256;

  // Guarded by this. The least recently used state comes first.
  private final Map<Object, QueueClaims> queues = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<Object, Waiters> locks = new LinkedHashMap<>(16, 0.75f, true);

  /** Returns the state for workers that can share requests: those of one session and deadline. */
  QueueClaims claims(Recipe queue, Duration deadline) {
    Caller caller = queue.caller();
    Object key =
        List.of(caller.keyspace().name(), queue.name(), deadline, caller.sharing().session());
    return get(queues, key, () -> new QueueClaims(queue.rows()));
  }

  Waiters waiters(Recipe lock) {
    Object key = List.of(lock.caller().keyspace().name(), lock.name(), lock.kind());
    return get(locks, key, () -> new Waiters(lock.rows()));
  }

  private synchronized <T> T get(Map<Object, T> states, Object key, Supplier<T> create) {
    T state = states.computeIfAbsent(key, absent -> create.get());
    if (states.size() > STATES_MAX) {
      states.remove(states.keySet().iterator().next());
    }
    return state;
  }
}
