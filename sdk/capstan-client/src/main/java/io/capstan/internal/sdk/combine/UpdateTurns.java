package io.capstan.internal.sdk.combine;

import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The per-key queues of one client's {@code Siblings.update} calls. Concurrent updates would each
 * add a sibling, until the key reached its size limit.
 *
 * <p>An update out of turn loses nothing. A call therefore stops waiting at its deadline, and a
 * slow call, whose function may even depend on the next one, loses its turn.
 *
 * <p>Thread safety: a queue and its timer are accessed only inside the map's atomic operations.
 */
public final class UpdateTurns {
  private static final Duration TURN_MAX = Duration.ofSeconds(1);

  private final Map<RowId, Set<Turn>> queues = new ConcurrentHashMap<>();

  public Turn newTurn() {
    return new Turn();
  }

  public boolean isEmpty() {
    return queues.isEmpty();
  }

  /** One call's place in a queue. The call must {@link #end} it, whatever its outcome. */
  public final class Turn {
    private final CompletableFuture<Boolean> ready = new CompletableFuture<>();
    private volatile @Nullable RowId row;
    private Timers.@Nullable Timer expiry;

    /** Joins the queue of a row, and completes when the call may start. */
    public CompletionStage<Boolean> await(RowId id, Duration timeout) {
      row = id;
      queues.compute(id, (same, queue) -> join(queue == null ? new LinkedHashSet<>() : queue));
      return ready.isDone() ? ready : Timers.pooled().completeAfter(timeout, ready, true);
    }

    private Set<Turn> join(Set<Turn> queue) {
      if (queue.size() > RowQueue.CALLS_MAX) {
        throw RowQueue.overloaded();
      }
      if (queue.isEmpty()) {
        ready.complete(true); // has no dependents yet
      } else {
        queue.iterator().next().startExpiry();
      }
      queue.add(this);
      return queue;
    }

    /** Leaves the queue. Idempotent. */
    public void end() {
      RowId id = row;
      if (id != null) {
        queues.computeIfPresent(id, (same, queue) -> leave(queue));
        ready.complete(true);
      }
    }

    private @Nullable Set<Turn> leave(Set<Turn> queue) {
      boolean wasFirst = queue.iterator().next().equals(this);
      queue.remove(this);
      if (expiry != null) {
        expiry.cancel();
      }
      if (wasFirst && !queue.isEmpty()) {
        Turn next = queue.iterator().next();
        if (queue.size() > 1) {
          next.startExpiry();
        }
        // Another thread starts the call, outside the map's lock and without recursion.
        var unused = Timers.pooled().schedule(Duration.ZERO, () -> next.ready.complete(true));
      }
      return queue.isEmpty() ? null : queue;
    }

    private void startExpiry() {
      if (expiry == null) {
        expiry = Timers.pooled().schedule(TURN_MAX, this::end);
      }
    }
  }
}
