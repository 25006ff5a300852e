package io.capstan.server.node;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Futures;
import io.capstan.server.cluster.placement.LeaderRanks;
import io.capstan.server.cluster.recovery.online.Fence;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.config.Timeouts;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataApplier;
import io.capstan.server.metadata.MetadataFollower;
import io.capstan.server.strong.shard.StaleDiskCheck;
import io.capstan.server.transport.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server node. This class starts and stops the components that {@link NodeComponents} wires, and
 * runs their periodic tasks.
 *
 * <p>The constructor opens the data directory and the row stores. {@link #start} binds the ports,
 * opens the Raft groups, and forms or joins the cluster in the background. {@link #close} drains
 * requests and shuts down. A fatal error completes {@link #stopped} exceptionally.
 *
 * <p>Thread safety: {@link #start} is called once; {@link #close} may be called from any thread.
 */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);
  private static final long HOUSEKEEPING_MILLIS = 1000;

  private final NodeComponents parts;
  private final Listeners listeners;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  // True while the local metadata log may still contain unapplied membership commands.
  private volatile BooleanSupplier recovering = () -> true;
  private volatile boolean member;
  private final AtomicBoolean closing = new AtomicBoolean();

  /**
   * Opens the data directory and the row stores, without binding any port.
   *
   * @throws io.capstan.server.storage.files.IdentityException if the directory does not belong to
   *     this node
   * @throws io.capstan.server.storage.StoreException if a row store cannot be opened
   */
  public Node(ServerConfig config, Seams seams) throws IOException {
    parts = new NodeComponents(config, seams, stopped::completeExceptionally);
    listeners = new Listeners(parts);
  }

  /**
   * Binds the ports and starts serving.
   *
   * @throws IOException if the Raft groups cannot be opened
   * @throws io.capstan.server.config.ConfigException if a port cannot be bound
   */
  public void start() throws IOException {
    listeners.startAdmin();
    var unused = new MetadataApplier(parts.storage.strong().get(), parts.view::advance).restore();
    // A node with a stale disk must not serve anything.
    Fence fence = parts.cluster.fence();
    Map<Long, Long> knownIndexes =
        StaleDiskCheck.ask(parts.view.get(), parts.self, parts.cluster.peers(), fence::noteOwnLoss);
    fence.requireNotLost();
    parts.strong.raft().requireLatest(knownIndexes);
    RunningServer listening = listeners.startGrpc(() -> recovering.getAsBoolean());
    parts.strong.raft().start();
    startFreshnessProbes();
    parts.view.listen(this::follow);

    parts.liveness.beat(); // From here on, liveness requires the periodic tasks to run.
    parts.threads.repeat(this::submitPeriodicTasks, HOUSEKEEPING_MILLIS);
    parts.storage.startReclaiming(parts.threads.compacting());
    listeners.startEtcd();
    enter();
    parts.readiness.start(
        () -> parts.management.health().notReady().isEmpty(), listening::setServing);
    LOG.info(
        "node {} of cluster {} listens on {}",
        parts.self.getId(),
        parts.cluster.greeting().clusterId(),
        parts.self.getAddress());
  }

  private void startFreshnessProbes() {
    Timeouts timeouts = parts.config.timeouts();
    parts.strong.local().onFreshnessDemand(parts.strong.freshness()::wake);
    parts.strong.freshness().start(timeouts.freshnessInterval(), timeouts.freshnessContinuous());
  }

  /** Submits the tasks together, so that each thread wakes once. They fail independently. */
  private void submitPeriodicTasks() {
    if (parts.runtime.diskStalls().isStalled()) {
      // The tasks may be waiting for the disk, which a restart would not fix.
      parts.liveness.beat();
    }
    List.<Runnable>of(
            this::runHousekeeping,
            parts.liveness::beat,
            parts.requests::sampleIfDue,
            parts.connections::refresh)
        .forEach(parts.threads.membership()::execute);
    parts.threads.purging().execute(parts.strong.purges()::run);
    parts
        .threads
        .purging()
        .execute(() -> parts.bulk.exports().expire(!parts.storage.disk().writesAllowed()));
    parts.threads.workers().execute(parts.transactions::sweep);
  }

  private void follow(ClusterState state) {
    Optional<CapstanException> refusal = state.refusal(parts.self);
    boolean wasMember = member;
    member = state.node(parts.self.getId()).isPresent();
    if (parts.cluster.fence().isLost()) {
      parts.cluster.fence().stopNode();
    } else if (wasMember && !member) {
      stopped.completeExceptionally(ClusterEntry.removed(parts.self.getId()));
    } else if (refusal.isPresent()) {
      stopped.completeExceptionally(refusal.get());
    } else {
      parts.threads.membership().execute(parts.cluster.upgrade()::follow);
      parts.threads.membership().execute(parts.placement::follow);
      parts.threads.membership().execute(parts.readiness::recheck);
    }
  }

  private void enter() {
    ClusterEntry entry =
        new ClusterEntry(
            parts.config.cluster(),
            parts.self,
            parts.strong.raft(),
            parts.strong.states(),
            parts.view,
            parts.cluster.metadata(),
            new MetadataFollower(
                parts.cluster.greeting().clusterId(),
                parts.self,
                parts.view,
                parts.cluster.peers(),
                parts.storage.strong(),
                parts.runtime.random(),
                parts.seams.timers(),
                parts.threads.membership()),
            this::recordLostDisk,
            parts.cluster.peers(),
            parts.threads.timer(),
            parts.threads.membership());
    BooleanSupplier stillRecovering = entry.recovering();
    Futures.onCompletion(
        entry.start(),
        (entered, failure) -> {
          if (failure != null) {
            stopped.completeExceptionally(failure);
          }
        });
    recovering = stillRecovering;
  }

  private void recordLostDisk() {
    try {
      parts.storage.completeness().lost("its disk was replaced", parts.runtime.random());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void runHousekeeping() {
    if (closing.get()) {
      return;
    }
    // Retry failed replicas: the cause of the failure may have cleared.
    parts.strong.raft().reopen(parts.storage.strong()::reopen);
    parts.cluster.upgrade().follow();
    parts.placement.run();
    if (parts.strong.leadsMetadata()) {
      parts.recovery.requests().removeLostMembers();
      parts.rollout.resume(parts.view.get());
    }
    parts.resharding.earlierClients().flush();
    parts.resharding.policy().run();
    parts.cluster.addressChanges().run();
    parts.strong.restore().run(parts.view.get());
    if (parts.backups.checkpoints().hasOpen()) {
      parts.threads.backup().execute(parts.backups.checkpoints()::endIdle);
    }
    parts.loads.cleanup().start();
    parts.strong.check().run(parts.view.get());
    parts.readiness.recheck();
    parts.strong.housekeeping().replicateKeyspaces(parts.view.get());
    parts.strong.housekeeping().tick();
  }

  /** Returns a stage that completes when the node is closed, or fails with a fatal error. */
  public CompletionStage<Void> stopped() {
    return stopped;
  }

  /** Transfers leadership, drains requests and releases all resources. Idempotent. */
  @Override
  public void close() {
    if (!closing.compareAndSet(false, true)) {
      return;
    }
    LOG.info("Stopping node {}", parts.self.getId());
    parts.management.health().beginShutdown();
    close(parts.eventual::beginShutdown);
    close(() -> parts.strong.raft().handOver(new LeaderRanks(parts.view.get())::of));
    listeners.close();
    parts.strong.freshness().close();
    parts.strong.local().close();
    for (AutoCloseable part :
        List.<AutoCloseable>of(
            parts.recovery,
            parts.bulk,
            parts.backups.checkpoints(),
            parts.loads,
            parts.eventual,
            parts.strong.raft(),
            parts.cluster.peers(),
            parts.channels,
            parts.storage.disk(),
            parts.storage.strong(),
            parts.eventual::closeStore,
            parts.storage.directory(),
            parts.tracing,
            parts.metrics)) {
      close(part);
    }
    parts.threads.close();
    stopped.complete(null);
  }

  private static void close(AutoCloseable part) {
    try {
      part.close();
    } catch (Exception e) {
      LOG.error("Failed to close {}", part.getClass().getSimpleName(), e);
    }
  }
}
