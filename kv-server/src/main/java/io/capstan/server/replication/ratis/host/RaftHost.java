package io.capstan.server.replication.ratis.host;

import io.capstan.server.replication.LogAppliers;
import io.capstan.server.replication.LogSize;
import io.capstan.server.replication.RaftSettings;
import io.capstan.server.replication.ReplicaRuntime;
import io.capstan.server.replication.ratis.AppliedIndex;
import io.capstan.server.replication.ratis.DivisionThreads;
import io.capstan.server.replication.ratis.DurableRows;
import io.capstan.server.replication.ratis.Handover;
import io.capstan.server.replication.ratis.RaftGroup;
import io.capstan.server.replication.ratis.RatisStateMachine;
import io.capstan.server.replication.ratis.Remedy;
import io.capstan.server.replication.ratis.storage.LogPurge;
import io.capstan.server.replication.ratis.storage.LogSegments;
import io.capstan.server.replication.ratis.storage.RaftDirectory;
import io.capstan.server.replication.ratis.storage.SnapshotInstall;
import io.capstan.server.replication.ratis.transport.Endpoint;
import io.capstan.server.replication.ratis.transport.RaftPeerSpec;
import io.capstan.server.replication.ratis.transport.RaftTransport;
import io.capstan.server.replication.ratis.transport.VoterConnections;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host of all Raft groups of one node, in a single Ratis server on one port.
 *
 * <p>{@link #start} opens all groups on disk, or none if any group's state cannot be restored. If a
 * group's applier or log fails later, only that group stops, and its {@link RaftGroup#status} gives
 * the reason. {@link #reopen} restarts groups after transient failures.
 *
 * <p>Thread safety: safe for concurrent use. {@link #start}, {@link #open}, {@link #reopen} and
 * {@link #close} block.
 */
public final class RaftHost implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);
  private static final Duration CLOSING_MAX = Duration.ofSeconds(4);

  private final RaftPeerSpec self;
  private final RaftDirectory directory;
  private final RaftSettings settings;
  private final LogAppliers appliers;
  private final RaftTransport transport;
  private final ReplicaRuntime runtime;

  private final Map<Long, RaftGroup> groups = new ConcurrentHashMap<>();
  private final Map<RaftGroupId, RatisStateMachine> machines = new ConcurrentHashMap<>();
  private final GroupManagement management;
  private final VoterConnections connections;
  // The fields below are guarded by this.
  private final Set<Long> keptClosed = new HashSet<>();
  private final Map<Long, Retries> reopenings = new HashMap<>();
  private final Retries restarts;
  private @Nullable RaftServer server;
  private boolean serving;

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
    this.self = self;
    this.directory = new RaftDirectory(storage, clusterFingerprint);
    this.settings = settings;
    this.appliers = appliers;
    this.transport = transport;
    this.runtime = runtime;
    this.management = new GroupManagement(peerId());
    this.connections = new VoterConnections(runtime.ticker());
    this.restarts = new Retries(runtime.ticker());
  }

  /**
   * Starts listening for peers and opens the groups on disk.
   *
   * @throws IOException with a message for the operator, if the port is in use, the directory
   *     belongs to another cluster, or a log is too large or corrupt
   */
  public synchronized void start() throws IOException {
    if (server != null) {
      throw new IllegalStateException("already started");
    }
    directory.check();
    for (long lineage : directory.left()) {
      forget(lineage);
    }
    server = listenAndOpen();
    serving = true;
  }

  /**
   * Throws if the directory was rolled back to an older copy. Must be called before {@link #start}.
   *
   * @param had for each lineage, the highest index that other nodes know this node to have had
   * @throws IOException with a message for the operator
   */
  public void requireLatest(Map<Long, Long> had) throws IOException {
    directory.check();
    for (long lineage : directory.lineages()) {
      if (had.containsKey(lineage)) {
        directory.requireLatest(lineage, had.get(lineage));
      }
    }
  }

  private RaftServer listenAndOpen() throws IOException {
    Endpoint listen = listenAddress();
    listen.requireFree();
    for (Exception failure : Parallel.run(directory.lineages(), this::prepare).values()) {
      if (failure instanceof IOException checked) {
        throw checked;
      }
      throw (RuntimeException) failure;
    }
    RaftServer starting = build(listen);
    try {
      starting.start();
      for (RaftGroupId id : starting.getGroupIds()) {
        adopt(starting, id);
      }
    } catch (IOException | RuntimeException e) {
      starting.close();
      throw new IOException(
          "cannot open the Raft groups in %s: %s. %s"
              .formatted(directory.root(), reasons(e), LogSegments.ADVICE),
          e);
    }
    return starting;
  }

  /** Restores a group's state machine and validates its log. */
  private RatisStateMachine prepare(long lineage) throws IOException {
    var unused = SnapshotInstall.run(appliers, lineage, directory.log(lineage));
    Path log = directory.log(lineage);
    AppliedIndex applied = new AppliedIndex(runtime, settings.waitersMax());
    RatisStateMachine machine =
        new RatisStateMachine(lineage, appliers.open(lineage), applied, runtime);
    machine.restore(log);
    if (!serving
        && !appliers.keepsLogs()) { // only at startup: later, the restored rows may be unflushed
      LogPurge.beforeStart(log, machine.rows().position(), kept(Long.MAX_VALUE));
    }
    machines.put(groupId(lineage), machine);
    return machine;
  }

  /**
   * Returns how much log to retain for a lagging voter. More than the size of the rows is not
   * worthwhile, because the voter can fetch a snapshot.
   */
  private LogSize kept(long rowBytes) {
    RaftSettings.Log log = settings.log();
    return log.kept().withBytesAtMost(Math.max(rowBytes, log.replayed().bytes()));
  }

  /**
   * Joins the messages of the whole cause chain, because Ratis puts the details in the root cause.
   */
  private static String reasons(Throwable failure) {
    StringJoiner reasons = new StringJoiner(": ");
    for (Throwable each = failure; each != null; each = each.getCause()) {
      if (each.getCause() == null
          || !String.valueOf(each.getMessage()).contains(each.getCause().toString())) {
        reasons.add(String.valueOf(each.getMessage()));
      }
    }
    return reasons.toString();
  }

  /**
   * Opens a group unless it is already open.
   *
   * @return the group's handle, even if the replica has failed since it was opened
   * @throws IOException with a message for the operator, if the group cannot be opened
   */
  public synchronized RaftGroup open(GroupSpec spec) throws IOException {
    return open(running(), spec);
  }

  /**
   * Opens several groups in parallel, each as {@link #open} does.
   *
   * @return the exceptions of the groups that cannot be opened
   */
  public synchronized Map<GroupSpec, Exception> openAll(Collection<GroupSpec> specs) {
    RaftServer running = running();
    // The lock is held until all threads finish. Each thread touches only its own group's state.
    return Parallel.run(specs, spec -> open(running, spec));
  }

  private RaftGroup open(RaftServer running, GroupSpec spec) throws IOException {
    RaftGroup there = groups.get(spec.lineage());
    if (there != null && there.hasPeers()) {
      return there;
    }
    // The group may have been opened before and stopped before a leader logged its configuration.
    return open(running, spec.lineage(), spec.peers().stream().map(RaftPeerSpec::toRatis).toList());
  }

  /**
   * Opens a replica that the group's leader can add as a voter, unless one is already open. The
   * replica starts with an empty configuration.
   *
   * @throws IOException with a message for the operator, if the replica cannot be opened
   */
  public synchronized RaftGroup openToJoin(long lineage) throws IOException {
    RaftServer running = running();
    RaftGroup there = groups.get(lineage);
    return there != null ? there : open(running, lineage, List.of());
  }

  private RaftGroup open(RaftServer running, long lineage, Collection<RaftPeer> peers)
      throws IOException {
    RaftGroupId id = groupId(lineage);
    management.remove(running, id);
    RaftGroup before = groups.get(lineage);
    if (before != null) {
      before.requireEnded();
    }
    boolean comesBack = directory.hasLeft(lineage);
    if (comesBack) {
      forget(lineage);
      directory.rejoin(lineage);
    }
    RatisStateMachine machine = prepare(lineage);
    directory.create(lineage);
    try {
      // on rejoining, the leader supplies the peers
      management.add(running, id, comesBack ? List.of() : peers);
    } catch (IOException e) {
      machine.unlock();
      DivisionThreads.endCacheEviction(RaftGroupMemberId.valueOf(peerId(), id));
      throw e;
    }
    return adopt(running, id);
  }

  /** Returns true if this node has left the group and not rejoined it. */
  public boolean hasLeft(long lineage) {
    return directory.hasLeft(lineage);
  }

  /**
   * Closes a group that this node may have to leave, and keeps it closed until {@link #leave} or
   * {@link #stay} is called.
   *
   * @throws IOException if the group cannot be closed yet
   */
  public synchronized void closeToLeave(long lineage) throws IOException {
    var unused = closeForNow(lineage);
  }

  /** Deletes this node's replica of a group. The node must no longer be needed as a voter. */
  public synchronized void leave(long lineage) throws IOException {
    directory.leave(lineage);
    groups.remove(lineage);
    machines.remove(groupId(lineage));
    reopenings.remove(lineage);
    keptClosed.remove(lineage);
    forget(lineage);
  }

  /** Allows a group that was closed for leaving to be reopened. */
  public synchronized void stay(long lineage) {
    keptClosed.remove(lineage);
  }

  /** Deletes the remaining data of a group, except its vote. */
  private void forget(long lineage) throws IOException {
    appliers.remove(lineage);
    directory.clean(lineage);
  }

  /**
   * Reopens replicas that stopped after a transient failure, with the same on-disk checks as at
   * startup. Failed attempts are retried with exponential backoff. Called periodically.
   *
   * @param reopenRows reopens the store that the appliers write to; called only while all groups
   *     are closed
   */
  public synchronized void reopen(Runnable reopenRows) {
    if (!serving) {
      return;
    }
    boolean rows = groups().stream().anyMatch(group -> needs(group, Remedy.ROWS));
    boolean closed = server == null || server.getLifeCycleState() == LifeCycle.State.CLOSED;
    if (rows || closed) {
      if (keptClosed.isEmpty() && restarts.begin()) {
        reopenAll(closed, rows ? reopenRows : () -> {});
      }
      return;
    }
    for (RaftGroup group : groups()) {
      if (needs(group, Remedy.GROUP)
          && !keptClosed.contains(group.lineage())
          && !hasCopy(group)
          && reopenings
              .computeIfAbsent(group.lineage(), lineage -> new Retries(runtime.ticker()))
              .begin()) {
        reopen(group);
      }
    }
  }

  /** Connects to the other voters in advance, so that elections need not. Called periodically. */
  public synchronized void connect() {
    if (serving && server != null) {
      for (RaftGroup group : groups()) {
        if (group.running()) {
          connections.open(server.getServerRpc(), group.division().getMemberId(), group.peers());
        }
      }
    }
  }

  /**
   * Flushes the rows once the unflushed log exceeds the replay limit, and then purges log entries
   * that are no longer needed. Called periodically.
   */
  public synchronized void purgeLogs(PurgeLimits limits) {
    List<RaftGroup> running = groups().stream().filter(RaftGroup::running).toList();
    LogSize inMemory =
        running.stream().map(group -> group.rows().inMemory()).reduce(LogSize.NONE, LogSize::plus);
    if (!serving || !inMemory.exceeds(settings.log().replayed())) {
      return;
    }
    List<DurableRows.Flush> flushes = running.stream().map(group -> group.rows().flush()).toList();
    limits.flushRows();
    long rowBytes = limits.rowBytes();
    flushes.forEach(DurableRows.Flush::done);
    for (RaftGroup group : running) {
      long held = limits.held(group.lineage());
      try {
        if (held >= 0) {
          group.purgeLog(kept(rowBytes), held);
        }
      } catch (IOException e) {
        LOG.warn("Cannot purge the log of group {}", group.lineage(), e);
      }
    }
  }

  private static boolean needs(RaftGroup group, Remedy remedy) {
    return group.remedy().filter(remedy::equals).isPresent();
  }

  private void reopen(RaftGroup stopped) {
    try {
      open(running(), stopped.lineage(), stopped.peers());
      LOG.info("Reopened the replica of group {}", stopped.lineage());
    } catch (IOException | RuntimeException e) {
      stayClosed(stopped, e);
    }
  }

  private void reopenAll(boolean serverClosed, Runnable reopenRows) {
    Collection<RaftGroup> stopped = groups();
    LOG.info("Reopening all {} Raft groups of this node", stopped.size());
    try {
      if (serverClosed) {
        server = null;
      }
      closeAll(stopped);
      reopenRows.run();
      stopped.forEach(RaftGroup::rowsReopened);
      if (serverClosed) {
        server = listenAndOpen();
      }
    } catch (IOException | RuntimeException e) {
      stopped.forEach(group -> stayClosed(group, e));
      return;
    }
    if (!serverClosed) {
      // individually, so that one corrupt log does not block the others
      stopped.forEach(this::reopen);
    }
  }

  /**
   * Closes the groups in parallel, because each takes up to a second.
   *
   * @throws IOException if a group does not close, for example because its disk is stalled. The
   *     other groups stay closed for the next attempt
   */
  private static void closeAll(Collection<RaftGroup> all) throws IOException {
    for (Thread closing : all.stream().map(RaftGroup::close).toList()) {
      var unused = DivisionThreads.ends(closing, CLOSING_MAX);
    }
    for (RaftGroup group : all) {
      group.requireEnded();
    }
  }

  private static void stayClosed(RaftGroup group, Exception e) {
    LOG.warn("Cannot reopen the replica of group {} yet", group.lineage(), e);
    group.notReopened(reasons(e));
  }

  /**
   * Closes a group, installs its staged snapshot, and reopens it. This can take minutes, during
   * which other groups keep running.
   *
   * @throws IOException if the installation fails or the snapshot is too old
   */
  public void install(long lineage) throws IOException {
    RaftGroup stopped = closeForNow(lineage);
    boolean used = false;
    try {
      used = SnapshotInstall.run(appliers, lineage, directory.log(lineage));
    } finally {
      synchronized (this) {
        keptClosed.remove(lineage);
        if (serving && !hasCopy(stopped)) { // otherwise the installation is retried
          open(running(), lineage, stopped.peers());
        }
      }
    }
    if (!used) {
      throw new IOException("the snapshot is older than the start of this replica's log");
    }
  }

  /**
   * Returns true if a snapshot is staged for the group, or if that cannot be determined. Installing
   * it is too slow for the thread that reopens groups.
   */
  public boolean hasCopy(RaftGroup group) {
    try {
      return appliers.copy(group.lineage()).isPresent();
    } catch (IOException e) {
      return true;
    }
  }

  private synchronized RaftGroup closeForNow(long lineage) throws IOException {
    if (keptClosed.contains(lineage)) {
      throw new IOException("group " + lineage + " is already closed by another operation");
    }
    RaftGroup group = Optional.ofNullable(groups.get(lineage)).orElseThrow();
    management.remove(running(), groupId(lineage));
    group.requireEnded();
    keptClosed.add(lineage);
    return group;
  }

  /** Returns the handle of a group, if it is open on this node. */
  public Optional<RaftGroup> group(long lineage) {
    return Optional.ofNullable(groups.get(lineage));
  }

  /** Returns the handles of all open groups. */
  public Collection<RaftGroup> groups() {
    return List.copyOf(groups.values());
  }

  /**
   * Transfers leadership of this node's groups to other nodes where possible. Blocks for at most a
   * few seconds. Called before {@link #close}, while the node is still serving.
   */
  public void handOver() {
    Handover.of(groups().stream().map(RaftGroup::division).toList(), node -> true);
  }

  /** Applies the entries known to be committed, and closes all groups and the port. */
  @Override
  public synchronized void close() throws IOException {
    serving = false;
    if (server != null) {
      server.close();
    }
  }

  private RaftServer build(Endpoint listen) throws IOException {
    return new GuardedServer(
            peerId(),
            transport,
            id -> group(id.getUuid().getLeastSignificantBits()),
            id -> Optional.ofNullable(machines.get(id)))
        .build(RatisProperties.of(settings, directory.root(), listen), this::groups);
  }

  private RaftGroup adopt(RaftServer from, RaftGroupId id) throws IOException {
    RaftServer.Division division = from.getDivision(id);
    RatisStateMachine machine = (RatisStateMachine) division.getStateMachine();
    long lineage = id.getUuid().getLeastSignificantBits();
    RaftGroup group =
        new RaftGroup(lineage, division, machine, directory, settings.log().entryBytesMax());
    groups.put(lineage, group);
    return group;
  }

  private Endpoint listenAddress() {
    Endpoint address = Endpoint.parse(self.raftAddress());
    String host = settings.listenHost();
    return host.isEmpty() ? address : new Endpoint(host, address.port());
  }

  private RaftServer running() {
    if (server == null) {
      throw new IllegalStateException("not started");
    }
    return server;
  }

  private RaftGroupId groupId(long lineage) {
    return RaftGroupId.valueOf(directory.groupId(lineage));
  }

  private RaftPeerId peerId() {
    return RaftPeerId.valueOf(self.peerId());
  }
}
