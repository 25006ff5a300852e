package io.capstan.server.config;

import java.util.List;

/** Settings for the etcd v3 API, which port 0 disables. */
public record EtcdConfig(int port, String keyspace) {
  static final Setting<Integer> PORT =
      Setting.of(
          "etcd-port",
          ValueTypes.integer(0, 65_535),
          "0",
          "port for the etcd v3 API, such as 2379. With 0, the node does not serve that" + " API",
          "only etcd clients need it");

  static final Setting<String> KEYSPACE =
      Setting.of(
          "etcd-keyspace",
          ValueTypes.name(),
          "etcd",
          "the keyspace with history that stores etcd's keys; the first request creates it",
          "all nodes must name the same one");

  static final EtcdConfig NONE = new EtcdConfig(0, "etcd");

  static final Section SECTION = new Section("The etcd API", List.of(PORT, KEYSPACE), List.of());

  static EtcdConfig of(Values values) {
    for (var other : List.of(ListenConfig.PORT, ListenConfig.RAFT_PORT, ListenConfig.ADMIN_PORT)) {
      if (values.get(other).equals(values.get(PORT))) {
        throw new ConfigException(
            "%s and %s are both %d. Give each its own port."
                .formatted(other.key(), PORT.key(), values.get(PORT)));
      }
    }
    return new EtcdConfig(values.get(PORT), values.get(KEYSPACE));
  }
}
