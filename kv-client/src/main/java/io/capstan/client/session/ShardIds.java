package io.capstan.client.session;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.v1.OpenSessionResult;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Allocates the request ids for this client's writes to one shard. It opens a session on the first
 * write, and queues writes while the session is opening or its window is full.
 *
 * <p>The window is full when the next write would be {@link Limits#SESSION_WINDOW} ahead of the
 * first one that is outstanding or retained as unknown. Writes then wait. If the session retains an
 * unknown write, that wait might never end, so the waiters get a new session and the old one serves
 * only retries. A waiter that never gets an id fails at its own deadline.
 *
 * <p>Thread-safe. Waiters are called without the lock.
 */
final class ShardIds {
  private final LongFunction<CompletableFuture<OpenSessionResult>> opener;

  @GuardedBy("this")
  private @Nullable ShardSession current;

  @GuardedBy("this")
  private boolean opening;

  /** In arrival order. A set, so that cancellation takes constant time. */
  @GuardedBy("this")
  private final Set<IdWaiter> waiters = new LinkedHashSet<>();

  ShardIds(LongFunction<CompletableFuture<OpenSessionResult>> opener) {
    this.opener = opener;
  }

  /** Returns an id, or null if the write must wait for one. */
  synchronized @Nullable WriteId tryAcquire() {
    return waiters.isEmpty() ? take() : null;
  }

  /** Grants an id now or later; the waiter may be called before this returns. */
  void acquire(IdWaiter waiter) {
    WriteId id;
    boolean open = false;
    synchronized (this) {
      id = tryAcquire();
      if (id == null) {
        waiters.add(waiter);
        retireIfStuck();
        open = claimOpening();
      }
    }
    if (id != null) {
      grant(new Grant(waiter, id));
    } else if (open) {
      open();
    }
  }

  synchronized void cancel(IdWaiter waiter) {
    waiters.remove(waiter);
  }

  void release(WriteId id) {
    List<Grant> grants;
    synchronized (this) {
      id.session().release(id.sequence());
      grants = takeForWaiters();
    }
    grants.forEach(this::grant);
  }

  void expired(ShardSession session) {
    boolean open;
    synchronized (this) {
      if (current == session) {
        current = null;
      }
      open = claimOpening();
    }
    if (open) {
      open();
    }
  }

  void held(ShardSession session) {
    boolean open;
    session.holdUnknown();
    synchronized (this) {
      retireIfStuck();
      open = claimOpening();
    }
    if (open) {
      open();
    }
  }

  /** Retires the session if writes are waiting and an unknown write may block its window. */
  @GuardedBy("this")
  private void retireIfStuck() {
    ShardSession session = current;
    if (session != null && session.holdsUnknown() && !waiters.isEmpty()) {
      current = null;
    }
  }

  /** Returns true if a session is needed and the caller is now responsible for opening it. */
  @GuardedBy("this")
  private boolean claimOpening() {
    boolean wanted = current == null && !opening && !waiters.isEmpty();
    opening |= wanted;
    return wanted;
  }

  private record Grant(IdWaiter waiter, WriteId id) {}

  private void grant(Grant grant) {
    if (!grant.waiter.granted(grant.id)) {
      release(grant.id);
    }
  }

  private void open() {
    Futures.onCompletion(opener.apply(longestWaitNanos()), this::opened);
  }

  private synchronized long longestWaitNanos() {
    return waiters.stream().mapToLong(IdWaiter::leftNanos).max().orElse(0);
  }

  private void opened(@Nullable OpenSessionResult result, @Nullable Throwable failure) {
    List<Grant> grants = List.of();
    List<IdWaiter> refused = List.of();
    synchronized (this) {
      opening = false;
      if (result == null) {
        refused = new ArrayList<>(waiters);
        waiters.clear();
      } else {
        current = new ShardSession(result.getSession(), window(result));
        grants = takeForWaiters();
      }
    }
    grants.forEach(this::grant);
    if (failure != null) {
      CapstanException cause = GrpcErrors.fromStatus(failure);
      refused.forEach(waiter -> waiter.refused(cause));
    }
  }

  private static int window(OpenSessionResult result) {
    return result.getWindow() == 0
        ? Limits.SESSION_WINDOW
        : Math.min(result.getWindow(), Limits.SESSION_WINDOW);
  }

  @GuardedBy("this")
  private List<Grant> takeForWaiters() {
    if (waiters.isEmpty()) {
      return List.of();
    }
    List<Grant> grants = new ArrayList<>();
    Iterator<IdWaiter> waiting = waiters.iterator();
    while (waiting.hasNext()) {
      WriteId id = take();
      if (id == null) {
        break;
      }
      grants.add(new Grant(waiting.next(), id));
      waiting.remove();
    }
    return Collections.unmodifiableList(grants);
  }

  @GuardedBy("this")
  private @Nullable WriteId take() {
    ShardSession session = current;
    long sequence = session == null ? 0 : session.take();
    return session == null || sequence == 0 ? null : new WriteId(this, session, sequence);
  }
}
