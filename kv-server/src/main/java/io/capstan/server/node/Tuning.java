package io.capstan.server.node;

import io.capstan.server.config.HostPort;
import io.capstan.server.config.ListenConfig;
import io.capstan.server.config.RaftConfig;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.config.StorageConfig;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.log.ReadMode;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Pure functions that derive each component's settings from the server configuration. */
final class Tuning {
  /** The retry delay suggested to a client when a queue is full. */
  private static final int RETRY_AFTER_MILLIS = 50;

  private static final int ROW_CACHE_HEAP_DIVISOR = 8;

  private Tuning() {}

  /** Returns the size of the row cache, which must leave most of the heap to requests. */
  static long rowCacheBytes(StorageConfig config, long heapBytes) {
    return Math.min(config.rowCacheBytes(), heapBytes / ROW_CACHE_HEAP_DIVISOR);
  }

  static RaftSettings raft(ServerConfig server, RaftSettings.Log log) {
    RaftConfig config = server.raft();
    return RaftSettings.defaults()
        .withListenHost(server.listen().host())
        .withWaitersMax(server.limits().shardWaiters())
        .withSpareDelay(config.spareFollowerDelay())
        .withElections(
            new RaftSettings.Elections(
                config.electionTimeoutMin(),
                config.electionTimeoutMax(),
                config.firstElectionTimeoutMin(),
                config.firstElectionTimeoutMax()))
        .withLog(log)
        .withShard(shard(server));
  }

  private static ShardSettings shard(ServerConfig config) {
    return new ShardSettings(
        config.raft().readMode() == RaftConfig.ReadMode.TERM_CHECK
            ? ReadMode.TERM_CHECK
            : ReadMode.BARRIER,
        config.raft().batchOperations(),
        config.raft().batchBytes(),
        config.limits().shardQueueOperations(),
        Math.toIntExact(config.limits().shardQueueBytes()),
        config.limits().shardReads(),
        RETRY_AFTER_MILLIS,
        config.timeouts().termCheck(),
        config.timeouts().sessionWaitMax());
  }

  /** Returns the minimum retention of tombstones, or zero to retain them indefinitely. */
  static Duration purgeAfter(ServerConfig config) {
    Duration wanted = config.eventual().purgeAfter();
    Duration least = maxInFlightStampLag(config);
    return wanted.isZero() || wanted.compareTo(least) > 0 ? wanted : least;
  }

  /** Returns how far the stamp of an in-flight write can lag behind any node's clock. */
  static Duration maxInFlightStampLag(ServerConfig config) {
    return config
        .timeouts()
        .requestDeadlineMax()
        .plus(config.eventual().clockSkewMax().multipliedBy(2));
  }

  /** Returns the node addresses in the configuration: initial nodes and seeds. */
  static List<String> configuredNodes(ServerConfig config) {
    return Stream.concat(
            config.cluster().initialNodes().stream().map(node -> node.address()),
            config.cluster().joinSeeds().stream())
        .map(HostPort::toString)
        .distinct()
        .toList();
  }

  /** Returns the member record with which this node introduces itself to peers. */
  static Node introduction(ServerConfig config, String incarnation) {
    ListenConfig listen = config.listen();
    String host = listen.advertisedHost();
    return Node.newBuilder()
        .setId(config.node().id())
        .setIncarnation(incarnation)
        .setAddress(new HostPort(host, listen.port()).toString())
        .setRaftAddress(new HostPort(host, listen.raftPort()).toString())
        .setAdminAddress(new HostPort(host, listen.adminPort()).toString())
        .setRegion(config.node().region())
        .setZone(config.node().zone())
        .setWeight(config.node().weight())
        .build();
  }
}
