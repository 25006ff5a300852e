package io.capstan.server.node;

import io.capstan.server.cluster.placement.LeaderBalance;
import io.capstan.server.config.HostPort;
import io.capstan.server.frontend.etcd.CallTracker;
import io.capstan.server.frontend.grpc.AdminService;
import io.capstan.server.frontend.grpc.BackupService;
import io.capstan.server.frontend.grpc.KeyValueService;
import io.capstan.server.frontend.grpc.PeerService;
import io.capstan.server.frontend.grpc.TunnelQuota;
import io.capstan.server.frontend.grpc.TunnelService;
import io.capstan.server.metadata.Greeter;
import io.capstan.server.metadata.MetadataApplier;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.scheduling.ThreadCounts;
import io.capstan.server.security.UserAccounts;
import io.capstan.server.strong.request.FreshnessHandler;
import io.capstan.server.strong.request.TermCheckHandler;
import io.capstan.server.strong.shard.StaleDiskCheck;
import io.capstan.server.transport.RunningServer;
import io.grpc.BindableService;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's admin, gRPC and etcd ports and the services on them. Raft has its own port.
 *
 * <p>Thread safety: each start method is called once; {@link #close} may be called from any thread,
 * even during startup.
 */
final class Listeners {
  private static final Logger LOG = LoggerFactory.getLogger(Listeners.class);

  private final NodeComponents parts;
  private final RequestPath requests;
  private final UserAccounts users;
  private volatile @Nullable KeyValueService data;
  private volatile @Nullable PeerService peerService;
  private volatile @Nullable TunnelService tunnels;
  private volatile @Nullable RunningServer server;
  private volatile @Nullable AdminListener admin;
  private volatile @Nullable EtcdListener etcd;

  Listeners(NodeComponents parts) {
    this.parts = parts;
    this.requests = RequestPath.of(parts, () -> data != null);
    this.users =
        new UserAccounts(
            parts.view, parts.cluster.metadata(), parts.cluster.peers(), parts.runtime.clock());
  }

  /** Binds the admin port. It serves rows once {@link #startGrpc} has been called. */
  void startAdmin() throws IOException {
    admin = AdminListener.start(parts, requests, users);
  }

  /**
   * Binds the gRPC port for clients and other nodes.
   *
   * @param recovering whether the local metadata log may still contain unapplied membership
   *     commands
   */
  RunningServer startGrpc(BooleanSupplier recovering) {
    HostPort address = new HostPort(parts.config.listen().host(), parts.config.listen().port());
    RunningServer listening =
        parts
            .connections
            .servers(
                ThreadCounts.ofThisMachine().serverLoops(),
                parts.access,
                KeyValueService.outcomes(requests.clients()))
            .start(address, services(recovering));
    server = listening;
    return listening;
  }

  /** Binds the etcd port, if one is configured. */
  void startEtcd() {
    var calls = new CallTracker(parts.metrics.etcd(), parts.runtime.ticker());
    EtcdListener listener =
        parts.config.etcd().port() == 0 ? null : EtcdListener.start(parts, requests, calls);
    etcd = listener;
    parts.metrics.watch(Metric.ETCD_OPEN_CALLS, calls::open);
    parts.metrics.watch(
        Metric.ETCD_WATCHERS,
        () -> listener == null ? 0 : listener.services().watchers().getAsInt());
  }

  private List<BindableService> services(BooleanSupplier recovering) {
    Greeter greeter =
        new Greeter(
            parts.cluster.greeting(),
            ClusterEntry.first(parts.config.cluster()),
            parts.view,
            recovering,
            parts.cluster.addressChanges()::arrived,
            () -> LeaderBalance.led(parts.strong.local().logs()));
    PeerService peerService =
        new PeerService(
            greeter,
            parts.view,
            parts.cluster.metadata(),
            new TermCheckHandler(parts.strong.raft(), parts.cluster.greeting().clusterId())::answer,
            new FreshnessHandler(
                    parts.strong.local()::byLineage,
                    parts.cluster.greeting().clusterId(),
                    parts.runtime)
                ::answer,
            request ->
                request.hasShardCommand()
                    ? parts.transactions.answer(request)
                    : parts.eventual.requests().answer(request),
            request ->
                parts.strong.snapshots().answer(request).toBuilder()
                    .setBusy(parts.threads.workerLag().isHigh())
                    .build(),
            request ->
                request.hasLoadChunk()
                    ? parts.loads.fetcher().answer(request.getLoadChunk())
                    : parts.bulk.answer(request),
            () -> MetadataApplier.replica(parts.storage.strong().get()),
            parts.strong.check()::answer,
            request -> StaleDiskCheck.answer(request, parts.strong.raft(), parts.view),
            parts.backups.checkpoints()::answer,
            parts.recovery.survivor()::answer,
            parts.runtime.clock(),
            parts.threads.workers());
    this.peerService = peerService;
    return List.of(
        data(),
        new AdminService(
            parts.self.getId(),
            parts.view,
            parts.cluster.metadata(),
            parts.rollout,
            parts.cluster.changes(),
            parts.resharding.changes(),
            parts.resharding.earlierClients(),
            parts.recovery.requests()::recover,
            parts.management.status(),
            parts.management.administration(),
            parts.access,
            users,
            parts.backups.drops(),
            parts.transactions.pins().table(),
            parts.threads.workers()),
        new BackupService(
            parts.backups.checkpoints(),
            parts.backups.cuts(),
            parts.backups.pauses(),
            parts.loads.requests()::answer,
            users,
            parts.access,
            parts.threads.backup()),
        tunnels(),
        peerService);
  }

  private TunnelService tunnels() {
    TunnelQuota quota = new TunnelQuota();
    parts.metrics.watch(Metric.TUNNELS_OPEN, quota::open);
    parts.metrics.count(Metric.TUNNELS_REFUSED, quota::refusals);
    TunnelService service = new TunnelService(this::tunnelDestination, parts.access, quota);
    tunnels = service;
    return service;
  }

  /**
   * Uses the listening address for this node, which behind NAT may not reach its advertised one.
   */
  private Optional<String> tunnelDestination(String address) {
    RunningServer listening = server;
    return listening != null && address.equals(parts.self.getAddress())
        ? Optional.of(listening.localAddress())
        : Optional.of(address).filter(parts.view.addresses()::containsValue);
  }

  private KeyValueService data() {
    KeyValueService service =
        requests.newService(parts.config, parts.runtime, parts.seams.substitutes());
    data = service;
    parts.metrics.count(Metric.FRAMES_DROPPED, service::droppedFrames);
    return service;
  }

  /** Stops accepting requests, drains the requests in flight, and closes the ports. */
  void close() {
    Optional.ofNullable(admin).ifPresent(http -> http.drain(parts.config.timeouts().drain()));
    Optional.ofNullable(etcd).ifPresent(EtcdListener::close);
    Optional.ofNullable(tunnels).ifPresent(TunnelService::close);
    RunningServer listening = server;
    KeyValueService service = data;
    PeerService peerService = this.peerService;
    if (listening != null && service != null && peerService != null) {
      service.endPipelines();
      peerService.endStreams();
      try {
        if (!listening.drain(parts.config.timeouts().drain())) {
          LOG.warn("some calls did not end within {}", parts.config.timeouts().drain());
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      listening.close();
    }
    AdminListener pages = admin;
    if (pages != null) {
      pages.close();
    }
  }
}
