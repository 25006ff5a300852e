package io.capstan.etcd;

import io.capstan.server.node.EtcdProvider;
import io.capstan.server.node.EtcdProvider.Backend;
import io.capstan.server.node.EtcdProvider.Settings;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** The provider that nodes find in tests. It lets a test build its own services on a node. */
public final class RecordingProvider implements EtcdProvider {
  private static final Map<Integer, Components> BY_PORT = new ConcurrentHashMap<>();

  record Components(Backend backend, Port port) {}

  public RecordingProvider() {}

  static Components take(int port) {
    return Objects.requireNonNull(BY_PORT.remove(port));
  }

  @Override
  public Services open(Settings settings, Backend backend, Port port) {
    BY_PORT.put(settings.port(), new Components(backend, port));
    return new EtcdApi().open(settings, backend, port);
  }
}
