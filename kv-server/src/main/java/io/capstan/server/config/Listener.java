package io.capstan.server.config;

import java.io.IOException;
import java.util.Objects;

/** The servers that bind their own port, except Raft, whose library reports its own errors. */
public enum Listener {
  DATA("the data, admin and peer services", ListenConfig.PORT.key()),
  ADMIN("health and metrics", ListenConfig.ADMIN_PORT.key()),
  ETCD("the etcd API", EtcdConfig.PORT.key());

  private final String what;
  private final String key;

  Listener(String what, String key) {
    this.what = what;
    this.key = key;
  }

  /** Returns the startup error for an address that cannot be bound. */
  public ConfigException cannotListen(HostPort address, IOException cause) {
    Throwable root = Objects.requireNonNullElse(cause.getCause(), cause);
    String reason = String.valueOf(root.getMessage());
    String advice =
        reason.contains("Permission denied")
            ? "Grant CAP_NET_BIND_SERVICE for a port below 1024"
            : "Stop the process that uses the port";
    return ConfigException.ofTransient(
        "%s cannot listen on %s (%s). %s, or choose another with --%s=…"
            .formatted(what, address, reason, advice, key),
        cause);
  }
}
