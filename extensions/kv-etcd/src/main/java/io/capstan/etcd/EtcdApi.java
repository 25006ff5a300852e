package io.capstan.etcd;

import io.capstan.etcd.auth.AuthService;
import io.capstan.etcd.auth.EtcdCallers;
import io.capstan.etcd.json.JsonGateway;
import io.capstan.etcd.json.Probes;
import io.capstan.etcd.kv.KvService;
import io.capstan.etcd.lease.LeaseList;
import io.capstan.etcd.lease.LeaseService;
import io.capstan.etcd.lock.ElectionService;
import io.capstan.etcd.lock.LockService;
import io.capstan.etcd.store.EtcdOutcomes;
import io.capstan.etcd.store.LeaderRequirement;
import io.capstan.etcd.store.MemoryBudget;
import io.capstan.etcd.store.Stores;
import io.capstan.etcd.watch.WatchService;
import io.capstan.runtime.Threads;
import io.capstan.server.node.EtcdProvider;
import io.capstan.server.node.EtcdProvider.Backend;
import io.capstan.server.node.EtcdProvider.Settings;
import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.ExecutorService;

/** The provider of a node's etcd API services. */
public final class EtcdApi implements EtcdProvider {
  /** The reported etcd version. From 3.5.13 on, Kubernetes relies on progress notifications. */
  public static final String VERSION = "3.5.13";

  public EtcdApi() {}

  @Override
  public Services open(Settings settings, Backend backend, Port port) {
    Stores stores = new Stores(settings, backend, MemoryBudget.ofThisProcess(backend.workers()));
    var leader = new LeaderRequirement(() -> stores.isLeaderless(settings.nodeId()));
    ExecutorService watching = Threads.fixed("capstan-etcd-watch", 1);
    WatchService watch = new WatchService(stores, watching);
    List<BindableService> services =
        List.of(
            new KvService(stores),
            watch,
            LeaseList.addedTo(new LeaseService(stores), stores),
            new LockService(stores),
            new ElectionService(stores, port.memory()),
            new MaintenanceService(stores),
            new ClusterService(stores, settings, port.tls()),
            new AuthService(port.authenticator(), stores));
    List<ServerServiceDefinition> tracked =
        services.stream()
            .map(service -> ServerInterceptors.intercept(leader.addedTo(service), port.tracker()))
            .toList();
    var callers = new EtcdCallers(port.authenticator(), backend.access(), backend.view());
    var outcomes = new EtcdOutcomes(port.clients(), settings.keyspace());
    return new Services(
        tracked.stream()
            .map(callers::guard)
            .<BindableService>map(service -> () -> ServerInterceptors.intercept(service, outcomes))
            .toList(),
        outcomes.tracer(),
        new EtcdPortPolicy(),
        new JsonGateway(
            tracked,
            callers,
            outcomes,
            new Probes(VERSION, port.health()),
            port.memory(),
            port.eventLoop()),
        watch::watchers,
        watching::shutdown);
  }
}
