package io.capstan.server.strong.raft.host;

import io.capstan.peer.v1.DiskCheckResponse;
import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.runtime.Ticker;
import io.capstan.server.log.LogAppliers;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.raft.AppliedIndex;
import io.capstan.server.strong.raft.CampaignPolicy;
import io.capstan.server.strong.raft.DivisionThreads;
import io.capstan.server.strong.raft.LogTuning;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.RatisInternals;
import io.capstan.server.strong.raft.RatisStateMachine;
import io.capstan.server.strong.raft.Readers;
import io.capstan.server.strong.raft.RoundTuning;
import io.capstan.server.strong.raft.election.EarlyElections;
import io.capstan.server.strong.raft.election.ElectionTimer;
import io.capstan.server.strong.raft.election.LostEntrySearch;
import io.capstan.server.strong.raft.inbound.PeerRequests;
import io.capstan.server.strong.raft.storage.LogPurge;
import io.capstan.server.strong.raft.storage.LogSegments;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import io.capstan.server.strong.raft.storage.SnapshotInstall;
import io.capstan.server.strong.raft.transport.Endpoint;
import io.capstan.server.strong.raft.transport.RaftLinks;
import io.capstan.server.strong.raft.transport.RaftLoop;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.raft.transport.RaftTransport;
import io.capstan.server.strong.raft.transport.VoterConnections;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * A node's Ratis server and the Raft groups in it. A group's state machine is restored and its log
 * is validated before Ratis opens the group.
 *
 * <p>Thread safety: {@link #group}, {@link #groups}, {@link #links} and {@link #hasStagedSnapshot}
 * are safe for concurrent use. The other methods require the lock of the {@link RaftHost}, which
 * documents them.
 */
final class GroupServer {
  private final RaftPeerSpec self;
  private final RaftDirectory directory;
  private final RaftSettings settings;
  private final LogAppliers appliers;
  private final RaftTransport transport;
  private final LogRetention retention;
  private final ReplicaRuntime runtime;

  private final Map<Long, RaftGroup> groups = new ConcurrentHashMap<>();
  private final Map<RaftGroupId, RatisStateMachine> machines = new ConcurrentHashMap<>();
  private final GroupManagement management;
  private final VoterConnections connections;
  private volatile Supplier<DiskCheckResponse> disk = DiskCheckResponse::getDefaultInstance;
  private volatile @Nullable RatisRpc rpc;
  private volatile Function<TermCheckRequest, TermCheckResponse> terms =
      request -> TermCheckResponse.getDefaultInstance();
  private volatile Function<FreshnessRequest, CompletionStage<FreshnessResponse>> freshness =
      request -> CompletableFuture.completedFuture(FreshnessResponse.getDefaultInstance());
  private @Nullable RaftServer server;
  private boolean serving;

  GroupServer(
      RaftPeerSpec self,
      RaftDirectory directory,
      RaftSettings settings,
      LogAppliers appliers,
      RaftTransport transport,
      LogRetention retention,
      ReplicaRuntime runtime) {
    this.self = self;
    this.directory = directory;
    this.settings = settings;
    this.appliers = appliers;
    this.transport = transport;
    this.retention = retention;
    this.runtime = runtime;
    this.management = new GroupManagement(peerId());
    this.connections = new VoterConnections(runtime.ticker());
  }

  void start() throws IOException {
    if (server != null) {
      throw new IllegalStateException("already started");
    }
    RatisInternals.requireSupported();
    directory.check();
    for (long lineage : directory.left()) {
      deleteData(lineage);
    }
    server = listenAndOpen();
    serving = true;
  }

  /**
   * Returns true between {@link #start} and {@link #close}, even if the Ratis server has failed.
   */
  boolean isServing() {
    return serving;
  }

  /** Returns true if no Ratis server is running. */
  boolean isClosed() {
    return server == null || server.getLifeCycleState() == LifeCycle.State.CLOSED;
  }

  /** Drops a Ratis server that has closed itself. No group can be opened until {@link #restart}. */
  void discard() {
    server = null;
  }

  /** Starts a new Ratis server with all groups on disk, after {@link #discard}. */
  void restart() throws IOException {
    server = listenAndOpen();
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
    RatisStateMachine previous = machines.get(groupId(lineage));
    if (previous != null) {
      previous.saveVoters();
    }
    var unused = SnapshotInstall.run(appliers, lineage, directory.log(lineage));
    Path log = directory.log(lineage);
    AppliedIndex applied = new AppliedIndex(runtime, settings.waitersMax());
    RatisStateMachine machine =
        new RatisStateMachine(lineage, appliers.open(lineage), applied, runtime);
    machine.restore(log, !serving);
    if (!serving
        && !appliers.keepsLogs()) { // only at startup: later, the restored rows may be unflushed
      LogPurge.beforeStart(log, machine.rows().position(), retention.keptAtStart());
    }
    directory.create(lineage);
    machines.put(groupId(lineage), machine);
    return machine;
  }

  /** Joins the messages of the cause chain, because Ratis puts the details in the root cause. */
  static String reasons(Throwable failure) {
    StringJoiner reasons = new StringJoiner(": ");
    for (Throwable each = failure; each != null; each = each.getCause()) {
      if (each.getCause() == null
          || !String.valueOf(each.getMessage()).contains(each.getCause().toString())) {
        reasons.add(String.valueOf(each.getMessage()));
      }
    }
    return reasons.toString();
  }

  Map<GroupSpec, Exception> openAll(Collection<GroupSpec> specs) {
    RaftServer running = running();
    // Each thread touches only its own group's state.
    return Parallel.run(specs, spec -> open(running, spec));
  }

  RaftGroup openToJoin(long lineage) throws IOException {
    RaftServer running = running();
    RaftGroup existing = groups.get(lineage);
    return existing != null ? existing : open(running, lineage, List.of());
  }

  /** Opens a stopped group again with the same voters. */
  void reopen(RaftGroup stopped) throws IOException {
    open(running(), stopped.lineage(), stopped.peers());
  }

  RaftGroup open(GroupSpec spec) throws IOException {
    return open(running(), spec);
  }

  private RaftGroup open(RaftServer running, GroupSpec spec) throws IOException {
    RaftGroup existing = groups.get(spec.lineage());
    if (existing != null && existing.hasPeers()) {
      return existing;
    }
    // The group may have been opened earlier, and stopped before a leader logged its voters.
    return open(running, spec.lineage(), spec.peers().stream().map(RaftPeerSpec::toRatis).toList());
  }

  private RaftGroup open(RaftServer running, long lineage, Collection<RaftPeer> peers)
      throws IOException {
    if (directory.isSealed(lineage)) {
      throw new IOException(
          "it is being recovered; if kv admin recover was interrupted, run it again");
    }
    RaftGroupId id = groupId(lineage);
    management.remove(running, id);
    RaftGroup before = groups.get(lineage);
    if (before != null) {
      before.requireEnded();
    }
    boolean rejoining = directory.hasLeft(lineage);
    if (rejoining) {
      deleteData(lineage);
      directory.rejoin(lineage);
    }
    RatisStateMachine machine = prepare(lineage);

    try {
      // on rejoining, the leader supplies the peers
      management.add(running, id, rejoining ? List.of() : peers);
    } catch (IOException e) {
      machine.unlock();
      DivisionThreads.endCacheEviction(RaftGroupMemberId.valueOf(peerId(), id));
      throw e;
    }
    return adopt(running, id);
  }

  /** Closes a group and returns its handle, which stays registered. */
  RaftGroup closeGroup(long lineage) throws IOException {
    RaftGroup group = group(lineage).orElseThrow();
    management.remove(running(), groupId(lineage));
    group.requireEnded();
    return group;
  }

  /** Durably records that this node has left a closed group, and unregisters the group. */
  void leave(long lineage) throws IOException {
    directory.leave(lineage);
    groups.remove(lineage);
    machines.remove(groupId(lineage));
  }

  void seal(long lineage) throws IOException {
    if (groups.containsKey(lineage)) {
      var unused = closeGroup(lineage);
    } else if (directory.hasLeft(lineage)) {
      deleteData(lineage);
      directory.rejoin(lineage);
    }
    directory.seal(lineage);
    groups.remove(lineage);
    machines.remove(groupId(lineage));
  }

  /** Deletes the remaining data of a group, except its vote. */
  void deleteData(long lineage) throws IOException {
    appliers.remove(lineage);
    directory.clean(lineage);
  }

  void connect() {
    if (serving && server != null) {
      for (RaftGroup group : groups()) {
        if (group.running()) {
          connections.open(server.getServerRpc(), group.division().getMemberId(), group.peers());
        }
      }
    }
  }

  boolean hasStagedSnapshot(RaftGroup group) {
    try {
      return appliers.copy(group.lineage()).isPresent();
    } catch (IOException e) {
      return true;
    }
  }

  Optional<RaftGroup> group(long lineage) {
    return Optional.ofNullable(groups.get(lineage));
  }

  Collection<RaftGroup> groups() {
    return List.copyOf(groups.values());
  }

  void close() throws IOException {
    serving = false;
    if (server != null) {
      server.close();
    }
  }

  /** Returns the connections of the current Ratis server, or empty before the first has started. */
  Optional<RaftLinks> links() {
    return Optional.ofNullable(rpc).map(RatisRpc::links);
  }

  void serveDiskChecks(Supplier<DiskCheckResponse> handler) {
    disk = handler;
  }

  void serveFreshness(Function<FreshnessRequest, CompletionStage<FreshnessResponse>> handler) {
    freshness = handler;
  }

  void serveTermChecks(Function<TermCheckRequest, TermCheckResponse> handler) {
    terms = handler;
  }

  private RaftServer build(Endpoint listen) throws IOException {
    RatisRpc created = newRpc(listen);
    rpc = created;
    try {
      return RaftServer.newBuilder()
          .setServerId(peerId())
          .setProperties(RatisProperties.of(settings, directory.root()))
          .setParameters(created.parameters())
          .setStateMachineRegistry(id ->
              Objects.requireNonNull(
                  machines.get(id), () -> "the state of " + id + " was not restored"))
          .build();
    } catch (IOException | RuntimeException e) {
      created.close();
      throw e;
    }
  }

  private RatisRpc newRpc(Endpoint listen) {
    RaftLinks links = new RaftLinks(transport, new RaftLoop(), settings.requestTimeout());
    PeerRequests requests =
        new PeerRequests(
            peerId(),
            id ->
                group(id.getUuid().getLeastSignificantBits())
                    .filter(group -> group.division().getMemberId().getGroupId().equals(id)),
            request -> terms.apply(request),
            request -> freshness.apply(request),
            () -> disk.get(),
            new EarlyElections(this::groups, transport.addresses(), runtime.roundTrips()),
            transport.interceptor(),
            links);
    return new RatisRpc(transport, listen, links, requests, settings.spareDelay());
  }

  private RaftGroup adopt(RaftServer from, RaftGroupId id) throws IOException {
    RaftServer.Division division = from.getDivision(id);
    RatisStateMachine machine = (RatisStateMachine) division.getStateMachine();
    long lineage = id.getUuid().getLeastSignificantBits();
    LogTuning.allowEviction(division, LogPurge.lastClosedIndex(directory.log(lineage)));
    LogTuning.tuneSegments(division);
    RatisRpc peers = (RatisRpc) from.getServerRpc();
    Readers readers =
        new Readers(runtime.ticker(), machine::isWatched, () -> peers.announceReaders(division));
    var campaigns =
        new CampaignPolicy(runtime.diskStalls(), Ticker.system(), settings.elections().max());
    RaftGroup group =
        new RaftGroup(
            lineage,
            division,
            machine,
            directory,
            readers,
            campaigns,
            settings.log().entryBytesMax());
    RoundTuning.install(group);
    groups.put(lineage, group);
    new ElectionTimer(group, settings.elections(), peers.links(), runtime.random()).start();
    new LostEntrySearch(group, peers.links()).start();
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
