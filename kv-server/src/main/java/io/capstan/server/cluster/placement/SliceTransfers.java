package io.capstan.server.cluster.placement;

import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task that fetches the rows of slices moving to this node, consolidates slices that lose
 * replicas, and deletes the rows of slices that have moved away (repair.md Q5, Q6).
 *
 * <p>Deletion runs before fetching, on the same thread, so a node that gets back a slice it has
 * just given up starts from the other replicas' rows. Thread-safe.
 */
public final class SliceTransfers {
  private static final Logger LOG = LoggerFactory.getLogger(SliceTransfers.class);

  private final MembershipView view;
  private final DepartedSlices departed;
  private final ArrivingSlices arriving;
  private final Executor blocking;
  private final AtomicBoolean busy = new AtomicBoolean();

  /** Creates the task, which runs one round of transfers at a time on {@code blocking}. */
  public SliceTransfers(
      MembershipView view, DepartedSlices departed, ArrivingSlices arriving, Executor blocking) {
    this.view = view;
    this.departed = departed;
    this.arriving = arriving;
    this.blocking = blocking;
  }

  /** Starts a round unless one is running. Called periodically, so failures are retried. */
  public void run() {
    ClusterState state = view.get();
    if (state.slicesChanged() > 0 && busy.compareAndSet(false, true)) {
      blocking.execute(() -> {
        transfer(state);
        busy.set(false);
        if (view.get().slicesChanged() != state.slicesChanged()) {
          run(); // More slices have moved in the meantime.
        }
      });
    }
  }

  private void transfer(ClusterState state) {
    try {
      departed.removeAll(state);
      arriving.fetchAll(state);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // The node is shutting down.
    } catch (ExecutionException | RuntimeException e) {
      LOG.warn("Slice transfer failed; will retry", e);
    }
  }
}
