package io.capstan;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The request options of siblings, sets, maps and counters. A view starts with the options of the
 * keyspace that created it. Each method returns a new view and leaves this one unchanged.
 *
 * @param <T> the type of the view
 */
public abstract sealed class CrdtView<T>
    permits Siblings, AsyncSiblings, Sets, AsyncSets, Maps, AsyncMaps, Counters, AsyncCounters {
  CrdtView() {}

  /** Returns a copy of this view with a changed request context. */
  abstract T with(UnaryOperator<Caller> change);

  /** Returns a view that reads at {@code level} instead of the keyspace's default level. */
  public final T at(Level level) {
    return with(caller -> caller.with(caller.keyspace().options().withLevel(level.raw())));
  }

  /** Returns a view whose requests use {@code deadline} instead of the client's deadline. */
  public final T within(Duration deadline) {
    return with(caller -> caller.with(caller.keyspace().options().withDeadline(deadline)));
  }

  /** Returns a view whose requests wait for {@code quorum} replicas. */
  public final T waitingFor(Quorum quorum) {
    return with(caller -> caller.with(caller.keyspace().options().withQuorum(quorum.raw())));
  }

  /** Returns a view whose requests belong to {@code session} instead of the default session. */
  public final T in(Session session) {
    return with(caller -> caller.in(session));
  }

  /**
   * Returns a view that passes the {@link Receipt} of each {@code get} to {@code consumer} before
   * the call completes.
   */
  public final T receipts(Consumer<Receipt> consumer) {
    return with(caller -> caller.receipts(consumer));
  }
}
