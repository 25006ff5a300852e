package bench.rheakv;

import bench.KvAdapter;
import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.options.PlacementDriverOptions;
import com.alipay.sofa.jraft.rhea.options.configured.MultiRegionRouteTableOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.PlacementDriverOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.RheaKVStoreOptionsConfigured;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/** The adapter for RheaKV, with linearizable (ReadIndex) reads and default client batching. */
public final class RheakvAdapter implements KvAdapter {
  private static final long DEFAULT_REGION = -1;

  private final DefaultRheaKVStore store = new DefaultRheaKVStore();

  @Override
  public void open(Map<String, String> properties) {
    String nodes = Objects.requireNonNull(properties.get("nodes"), "nodes");
    PlacementDriverOptions placement =
        PlacementDriverOptionsConfigured.newConfigured()
            .withFake(true)
            .withRegionRouteTableOptionsList(
                MultiRegionRouteTableOptionsConfigured.newConfigured()
                    .withInitialServerList(DEFAULT_REGION, nodes)
                    .config())
            .config();
    if (!store.init(
        RheaKVStoreOptionsConfigured.newConfigured()
            .withClusterName("bench")
            .withPlacementDriverOptions(placement)
            .config())) {
      throw new IllegalStateException("cannot initialize the RheaKV client");
    }
  }

  @Override
  public CompletionStage<?> put(byte[] key, byte[] value) {
    return store.put(key, value);
  }

  @Override
  public CompletionStage<?> get(byte[] key) {
    return store.get(key, /* readOnlySafe= */ true);
  }

  @Override
  public void close() {
    store.shutdown();
  }
}
