package io.capstan.etcd;

import io.capstan.client.CapstanClient;
import io.capstan.runtime.Threads;
import io.capstan.server.EtcdProvider;
import io.grpc.BindableService;
import java.util.List;
import java.util.concurrent.ExecutorService;

/** The provider of a node's etcd API services. */
public final class EtcdApi implements EtcdProvider {
  public EtcdApi() {}

  @Override
  public Services open(Settings settings) {
    CapstanClient client =
        CapstanClient.builder().seeds(settings.address()).prefer(settings.nodeId()).build();
    Stores stores = new Stores(client, settings);
    ExecutorService watching = Threads.fixed("capstan-etcd-watch", 1);
    WatchService watch = new WatchService(stores, watching);
    List<BindableService> services =
        List.of(
            new KvService(stores),
            watch.withHeaders(),
            LeaseList.addedTo(new LeaseService(stores), stores),
            new LockService(stores),
            new ElectionService(stores),
            new MaintenanceService(stores, client, settings),
            new ClusterService(stores, client, settings),
            Calls.refusingAuth());
    return new Services(
        services,
        watch::watchers,
        () -> {
          client.close();
          watching.shutdown();
        });
  }
}
