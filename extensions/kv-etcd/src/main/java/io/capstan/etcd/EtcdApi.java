package io.capstan.etcd;

import io.capstan.etcd.kv.KvService;
import io.capstan.etcd.lease.LeaseList;
import io.capstan.etcd.lease.LeaseService;
import io.capstan.etcd.lock.ElectionService;
import io.capstan.etcd.lock.LockService;
import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.LeaderRequirement;
import io.capstan.etcd.store.MemoryBudget;
import io.capstan.etcd.store.Stores;
import io.capstan.etcd.watch.WatchService;
import io.capstan.runtime.Threads;
import io.capstan.server.EtcdProvider;
import io.capstan.server.EtcdProvider.Backend;
import io.capstan.server.EtcdProvider.Settings;
import io.grpc.BindableService;
import java.util.List;
import java.util.concurrent.ExecutorService;

/** The provider of a node's etcd API services. */
public final class EtcdApi implements EtcdProvider {
  /** The reported etcd version. From 3.5.13 on, Kubernetes relies on progress notifications. */
  public static final String VERSION = "3.5.13";

  public EtcdApi() {}

  @Override
  public Services open(Settings settings, Backend backend) {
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
            new ElectionService(stores),
            new MaintenanceService(stores),
            new ClusterService(stores, settings),
            Calls.refusingAuth());
    return new Services(
        services.stream().map(leader::addedTo).toList(), watch::watchers, watching::shutdown);
  }
}
