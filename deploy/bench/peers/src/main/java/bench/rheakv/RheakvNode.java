package bench.rheakv;

import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.options.RheaKVStoreOptions;
import com.alipay.sofa.jraft.rhea.options.StoreEngineOptions;
import com.alipay.sofa.jraft.rhea.options.configured.PlacementDriverOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.RheaKVStoreOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.RocksDBOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.StoreEngineOptionsConfigured;
import com.alipay.sofa.jraft.rhea.storage.StorageType;
import com.alipay.sofa.jraft.util.Endpoint;

/**
 * One of three RheaKV nodes that replicate a single region. Arguments: the port, the directory and
 * the addresses of all nodes.
 *
 * <p>Durability is RheaKV's default: the Raft log is synced, and the state machine is not.
 */
public final class RheakvNode {
  private RheakvNode() {}

  public static void main(String[] arguments) throws InterruptedException {
    DefaultRheaKVStore store = new DefaultRheaKVStore();
    if (!store.init(options(Integer.parseInt(arguments[0]), arguments[1], arguments[2]))) {
      System.err.println("cannot initialize RheaKV");
      System.exit(1);
    }
    while (store.getStoreEngine().getAllRegionEngines().get(0).getLeaderId() == null) {
      Thread.sleep(100);
    }
    System.out.println("node is ready");
    Thread.currentThread().join();
  }

  private static RheaKVStoreOptions options(int port, String directory, String nodes) {
    StoreEngineOptions engine =
        StoreEngineOptionsConfigured.newConfigured()
            .withStorageType(StorageType.RocksDB)
            .withRocksDBOptions(
                RocksDBOptionsConfigured.newConfigured().withDbPath(directory + "/db").config())
            .withRaftDataPath(directory + "/raft")
            .withServerAddress(new Endpoint("127.0.0.1", port))
            .config();
    return RheaKVStoreOptionsConfigured.newConfigured()
        .withClusterName("bench")
        .withInitialServerList(nodes)
        .withStoreEngineOptions(engine)
        .withPlacementDriverOptions(
            PlacementDriverOptionsConfigured.newConfigured().withFake(true).config())
        .config();
  }
}
