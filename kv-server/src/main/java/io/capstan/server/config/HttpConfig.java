package io.capstan.server.config;

import java.util.ArrayList;
import java.util.List;

/**
 * Settings of the HTTP API.
 *
 * @param hosts the names and wildcards that a Host header may match, including the node's own
 */
public record HttpConfig(
    boolean api, List<String> hosts, int connections, int watchers, long memoryBytes) {
  static final Setting<Boolean> API =
      Setting.of(
          "http-api",
          ValueTypes.bool(),
          "false",
          "serves the HTTP API under /v1 on the admin port; kv up turns it on",
          "the admin port is often open to monitoring systems that should not reach the data");

  static final Setting<List<String>> ALLOWED_HOSTS =
      Setting.of(
          "http-allowed-hosts",
          ValueTypes.listOf(ValueTypes.hostPattern()),
          "",
          "further names by which HTTP clients reach this node, such as a load balancer's",
          "IP addresses, localhost and the node's own names always work; refusing others prevents"
              + " DNS rebinding");

  static final Setting<Integer> CONNECTIONS =
      Setting.of(
          "http-connections",
          ValueTypes.integer(16, 100_000),
          "512",
          "maximum number of connections to the admin port. At the limit, a new"
              + " connection replaces an old one",
          "each connection may buffer about 100 KiB outside http-memory");

  static final Setting<Integer> WATCHERS =
      Setting.of(
          "http-watchers",
          ValueTypes.integer(0, 100_000),
          "256",
          "maximum number of open watches of the HTTP API",
          "leaves half of the connections for other requests");

  static final Setting<Long> MEMORY =
      Setting.of(
          "http-memory",
          ValueTypes.bytes("32MiB", "64GiB"),
          "64MiB",
          "memory for the request bodies and responses of the HTTP API. When it is used"
              + " up, large requests get status 429",
          "a quarter of a 256 MiB heap; on a smaller heap, the default shrinks with it, down to 32MiB");

  static final Section SECTION =
      new Section(
          "HTTP API",
          List.of(API, ALLOWED_HOSTS, CONNECTIONS, WATCHERS, MEMORY),
          List.of(new Relation<>(WATCHERS, CONNECTIONS, "each watch needs a connection")));

  static HttpConfig of(Values values, ListenConfig listen) {
    List<String> hosts = new ArrayList<>(values.get(ALLOWED_HOSTS));
    hosts.add(listen.host());
    hosts.add(listen.advertisedHost());
    return new HttpConfig(
        values.get(API),
        List.copyOf(hosts),
        values.get(CONNECTIONS),
        values.get(WATCHERS),
        values.scaledToHeap(MEMORY, 4, 32 << 20));
  }
}
