package io.capstan.server.strong.raft.host;

import com.google.common.collect.Sets;
import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.server.log.LogAppliers;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.raft.Handover;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import io.capstan.server.strong.raft.storage.SnapshotInstall;
import io.capstan.server.strong.raft.transport.Priority;
import io.capstan.server.strong.raft.transport.RaftMethod;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.raft.transport.RaftReply;
import io.capstan.server.strong.raft.transport.RaftTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * The host of all Raft groups of one node, in a single Ratis server on one port. This class is the
 * entry point, and its lock serializes all operations that open, close or purge a group.
 *
 * <p>{@link #start} opens all groups on disk, or none if any group's state cannot be restored. If a
 * group's applier or log fails later, only that group stops, and its {@link RaftGroup#status} gives
 * the reason. {@link #reopen} restarts groups after transient failures. Thread-safe. {@link
 * #start}, {@link #open}, {@link #reopen} and {@link #close} block.
 */
public final class RaftHost implements GroupHost, AutoCloseable {
  private final RaftDirectory directory;
  private final LogAppliers appliers;
  private final DiskStalls diskStalls;
  private final DiskWatchdog watchdog;
  private final LogCaches caches;
  // Guarded by this, except for the lookups that GroupServer declares thread-safe.
  private final GroupServer server;
  private final GroupReopener reopener;
  private final LogRetention retention;

  /**
   * Creates a host without opening any group.
   *
   * @param clusterFingerprint distinguishes the logs of different clusters
   * @param storage a dedicated directory for the Raft logs
   */
  public RaftHost(
      long clusterFingerprint,
      RaftPeerSpec self,
      Path storage,
      RaftSettings settings,
      LogAppliers appliers,
      RaftTransport transport,
      ReplicaRuntime runtime) {
    this.directory = new RaftDirectory(storage, clusterFingerprint);
    this.appliers = appliers;
    this.retention = new LogRetention(settings.log(), directory);
    this.server =
        new GroupServer(self, directory, settings, appliers, transport, retention, runtime);
    this.reopener = new GroupReopener(server, runtime.ticker());
    this.diskStalls = runtime.diskStalls();
    this.watchdog = new DiskWatchdog(server, storage, runtime);
    this.caches = new LogCaches(settings.log(), server::groups);
    server.serveDiskChecks(watchdog::answer);
  }

  /**
   * Starts listening for peers and opens the groups on disk.
   *
   * @throws IOException with a message for the operator, if the port is in use, the directory
   *     belongs to another cluster, or a log is too large or corrupt
   */
  public synchronized void start() throws IOException {
    server.start();
    watchdog.start();
    caches.start();
  }

  /**
   * Names the other members, for which this node steps aside if its disk stalls and theirs do not.
   */
  public void compareDiskWith(Supplier<List<RaftPeerSpec>> otherMembers) {
    watchdog.compareWith(otherMembers);
  }

  /**
   * Throws if the directory was rolled back to an older copy. Must be called before {@link #start}.
   *
   * @param knownIndexes for each lineage, the highest index that other nodes know this node to have
   *     had
   * @throws IOException with a message for the operator
   */
  public void requireLatest(Map<Long, Long> knownIndexes) throws IOException {
    directory.check();
    for (long lineage : directory.lineages()) {
      if (knownIndexes.containsKey(lineage)) {
        directory.requireLatest(lineage, knownIndexes.get(lineage));
      }
    }
  }

  /**
   * Opens a group unless it is already open.
   *
   * @return the group's handle, even if the replica has failed since it was opened
   * @throws IOException with a message for the operator, if the group cannot be opened
   */
  public synchronized RaftGroup open(GroupSpec spec) throws IOException {
    return server.open(spec);
  }

  @Override
  public synchronized Map<GroupSpec, Exception> openAll(Collection<GroupSpec> specs) {
    // The lock is held until all threads finish.
    return server.openAll(specs);
  }

  @Override
  public synchronized RaftGroup openToJoin(long lineage) throws IOException {
    return server.openToJoin(lineage);
  }

  @Override
  public boolean hasLeft(long lineage) {
    return directory.hasLeft(lineage);
  }

  /**
   * Closes groups that this node may have to leave, and keeps each closed until {@link #leave} or
   * {@link #stay} is called.
   *
   * @return the exceptions of the groups that cannot be closed yet
   */
  public synchronized Map<Long, Exception> closeToLeave(Set<Long> lineages) {
    Map<Long, Exception> failures = Parallel.runAtOnce(lineages, this::closeUnlessHeld);
    Sets.difference(lineages, failures.keySet()).forEach(reopener::keepClosed);
    return failures;
  }

  /** Deletes this node's replica of a group. The node must no longer be needed as a voter. */
  public synchronized void leave(long lineage) throws IOException {
    server.leave(lineage);
    reopener.forget(lineage);
    server.deleteData(lineage);
  }

  /**
   * Closes groups, of which this node need not have replicas, for a recovery. Each stays closed,
   * even across restarts, until this node leaves it or becomes its only voter. Idempotent.
   *
   * @return the exceptions of the groups that cannot be closed yet
   */
  public synchronized Map<Long, Exception> seal(Set<Long> lineages) {
    Map<Long, Exception> failures = Parallel.runAtOnce(lineages, this::sealUnlessHeld);
    Sets.difference(lineages, failures.keySet()).forEach(reopener::forget);
    return failures;
  }

  private void sealUnlessHeld(long lineage) throws IOException {
    if (!server.isServing() || reopener.isKeptClosed(lineage)) {
      throw new IOException("group " + lineage + " is being opened, replaced or removed");
    }
    server.seal(lineage);
  }

  /** Returns true if the groups on disk have been opened, and the host has not been closed. */
  public synchronized boolean isServing() {
    return server.isServing();
  }

  public RaftDirectory directory() {
    return directory;
  }

  /** Allows a group that was closed for leaving to be reopened. */
  public synchronized void stay(long lineage) {
    reopener.allow(lineage);
  }

  /**
   * Reopens replicas that stopped after a transient failure, with the same on-disk checks as at
   * startup. Failed attempts are retried with exponential backoff. Called periodically.
   *
   * @param reopenRows reopens the store that the appliers write to; called only while all groups
   *     are closed
   */
  public synchronized void reopen(Runnable reopenRows) {
    reopener.run(reopenRows);
  }

  /** Connects to the other voters in advance, so that elections need not. Called periodically. */
  public synchronized void connect() {
    server.connect();
  }

  /**
   * Purges log entries that are flushed and no longer needed. Forces a flush once the unflushed log
   * exceeds the replay limit. Called periodically.
   */
  public synchronized void purgeLogs(PurgeLimits limits) {
    if (server.isServing()) {
      retention.purge(groups(), limits);
    }
  }

  /**
   * Closes a group, installs its staged snapshot, and reopens it. This can take minutes, during
   * which other groups keep running.
   *
   * @throws IOException if the installation fails or the snapshot is too old
   */
  public void install(long lineage) throws IOException {
    RaftGroup stopped = closeAndHold(lineage);
    boolean used = false;
    try {
      used = SnapshotInstall.run(appliers, lineage, directory.log(lineage));
    } finally {
      synchronized (this) {
        reopener.allow(lineage);
        if (server.isServing() && !hasSnapshot(stopped)) { // otherwise the installation is retried
          server.reopen(stopped);
        }
      }
    }
    if (!used) {
      throw new IOException("the snapshot is too old for this replica's log to continue from it");
    }
  }

  /**
   * Returns true if a snapshot is staged for the group, or if that cannot be determined. Installing
   * it is too slow for the thread that reopens groups.
   */
  public boolean hasSnapshot(RaftGroup group) {
    return server.hasStagedSnapshot(group);
  }

  private synchronized RaftGroup closeAndHold(long lineage) throws IOException {
    RaftGroup group = closeUnlessHeld(lineage);
    reopener.keepClosed(lineage);
    return group;
  }

  private RaftGroup closeUnlessHeld(long lineage) throws IOException {
    if (reopener.isKeptClosed(lineage)) {
      throw new IOException("group " + lineage + " is already closed by another operation");
    }
    return server.closeGroup(lineage);
  }

  /** Sets the handler of the term checks that arrive on the Raft port. It must not block. */
  public synchronized void serveTermChecks(Function<TermCheckRequest, TermCheckResponse> handler) {
    server.serveTermChecks(handler);
  }

  /** Sends a term check to a node's Raft address. See {@link RaftLinks#callAddress}. */
  public CompletionStage<TermCheckResponse> termCheck(String address, TermCheckRequest request) {
    return call(address, RaftMethod.TERM_CHECK, request);
  }

  /** Sets the handler of the freshness probes that arrive on the Raft port. It must not block. */
  public synchronized void serveFreshness(
      Function<FreshnessRequest, CompletionStage<FreshnessResponse>> handler) {
    server.serveFreshness(handler);
  }

  /** Sends a freshness probe to a node's Raft address. */
  public CompletionStage<FreshnessResponse> freshness(String address, FreshnessRequest request) {
    return call(address, RaftMethod.FRESHNESS, request);
  }

  private <Q, R> CompletionStage<R> call(String address, RaftMethod<Q, R> method, Q request) {
    return server
        .links()
        .map(links -> links.callAddress(address, method, request, Priority.NORMAL))
        .orElseGet(() -> CompletableFuture.failedFuture(new IOException("not started")))
        .thenApply(RaftReply::body);
  }

  public DiskStalls diskStalls() {
    return diskStalls;
  }

  @Override
  public Optional<RaftGroup> group(long lineage) {
    return server.group(lineage);
  }

  public Collection<RaftGroup> groups() {
    return server.groups();
  }

  /**
   * Transfers leadership of this node's groups to other nodes where possible. Blocks for at most a
   * few seconds. Called before {@link #close}, while the node is still serving.
   *
   * @param rank orders the successors by node id; the lowest is preferred
   */
  public void handOver(ToIntFunction<String> rank) {
    Handover.of(groups().stream().map(RaftGroup::division).toList(), node -> true, rank);
  }

  /** Applies the entries known to be committed, and closes all groups and the port. */
  @Override
  public synchronized void close() throws IOException {
    watchdog.close();
    caches.close();
    server.close();
  }
}
