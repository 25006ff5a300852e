package io.capstan.backup;

import io.capstan.client.Admin;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.server.bulk.Chunks;
import io.capstan.v1.Chunk;
import io.capstan.v1.LoadRequest;
import io.capstan.v1.LoadResponse;
import io.capstan.v1.Node;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * The requests of a restore that ingests files, and their retries. Thread-safe; the methods block.
 */
final class LoadCalls {
  static final long FIRST_CHUNK_BYTES = 256 << 10;

  private static final long CHUNK_BYTES_MIN = 64 << 10;
  private static final Duration CHUNK_TIME = Duration.ofSeconds(5);
  private static final Duration PAUSE = Duration.ofMillis(250);
  private static final long SUSPENSION_NANOS_MIN = Duration.ofSeconds(2).toNanos();

  /**
   * A failed node is skipped for this multiple of the time that it cost, which matters if it hangs.
   */
  private static final int SUSPENSION_FACTOR = 10;

  private static final Set<Failure> PERMANENT =
      Set.of(
          Failure.INVALID_ARGUMENT,
          Failure.LIMIT_EXCEEDED,
          Failure.KEYSPACE_GONE,
          Failure.OPERATION_UNSUPPORTED,
          Failure.VERSION_UNSUPPORTED,
          Failure.WRONG_CLUSTER,
          Failure.UNAUTHENTICATED,
          Failure.PERMISSION_DENIED);

  private final Admin admin;
  private final Duration timeout;
  private final BooleanSupplier stopped;
  private final Ticker ticker = Ticker.system();
  private final Map<String, Long> suspendedUntil = new ConcurrentHashMap<>();
  private volatile ClusterView view;
  private volatile String lastFailure = "no node has responded";

  interface Attempt<T> {
    T run(ClusterView view) throws IOException;
  }

  LoadCalls(Admin admin, Duration timeout, BooleanSupplier stopped) {
    this.admin = admin;
    this.timeout = timeout;
    this.stopped = stopped;
    this.view = Calls.await(admin.latestCluster());
  }

  ClusterView view() {
    return view;
  }

  /** Fetches the latest metadata, and gives the suspended nodes another chance. */
  synchronized ClusterView refresh() {
    suspendedUntil.clear();
    view = Calls.await(admin.latestCluster());
    return view;
  }

  /**
   * Repeats an attempt with the latest metadata, until it succeeds or has failed for the whole
   * timeout.
   */
  <T> T retrying(Attempt<T> attempt) throws IOException {
    long deadline = 0;
    for (boolean first = true; ; first = false) {
      requireNotStopped();
      try {
        return attempt.run(first ? view : refresh());
      } catch (CapstanException e) {
        if (PERMANENT.contains(e.failure())) {
          throw e;
        }
        deadline = first ? ticker.nanos() + timeout.toNanos() : deadline;
        if (ticker.nanos() - deadline >= 0 || !new Poll(ticker, PAUSE).pause()) {
          throw CommandFailed.unavailable(
              "the restore cannot continue: " + e.getMessage(),
              "see: kv admin node list   (then run the same command again to resume)");
        }
      }
    }
  }

  void requireNotStopped() {
    if (stopped.getAsBoolean()) {
      throw CommandFailed.unavailable("interrupted", "run the same command again to resume");
    }
  }

  /** Returns the first response of any member. */
  LoadResponse askAny(ClusterView cluster, LoadRequest request) {
    return askAny(cluster, cluster.nodes().stream().map(Node::getId).toList(), request);
  }

  LoadResponse askAny(ClusterView cluster, Collection<String> nodes, LoadRequest request) {
    for (String node : nodes) {
      LoadResponse response = askAll(cluster, List.of(node), request).get(node);
      if (response != null) {
        return response;
      }
    }
    throw unavailable();
  }

  /** Sends a request to the nodes that are not suspended, and returns the successful responses. */
  Map<String, LoadResponse> askAll(
      ClusterView cluster, Collection<String> nodes, LoadRequest request) {
    requireNotStopped();
    long start = ticker.nanos();
    Map<String, CompletionStage<LoadResponse>> sent = new LinkedHashMap<>();
    nodes.stream()
        .filter(node -> suspendedUntil.getOrDefault(node, start) - start <= 0)
        .forEach(node -> sent.put(node, admin.load(cluster, node, request)));
    Map<String, LoadResponse> responses = new LinkedHashMap<>();
    sent.forEach((node, response) -> {
      try {
        responses.put(node, Calls.await(response));
      } catch (CapstanException e) {
        failed(node, e, start);
      }
    });
    return responses;
  }

  private void failed(String node, CapstanException cause, long startNanos) {
    if (PERMANENT.contains(cause.failure())) {
      throw cause;
    }
    // A follower's refusal must not hide why its leader has failed.
    if (cause.failure() != Failure.NOT_LEADER || suspendedUntil.isEmpty()) {
      lastFailure = "node " + node + ": " + cause.error().getMessage();
    }
    if (cause.failure() != Failure.NOT_LEADER && cause.failure() != Failure.EPOCH_STALE) {
      long now = ticker.nanos();
      suspendedUntil.put(
          node, now + Math.max(SUSPENSION_NANOS_MIN, SUSPENSION_FACTOR * (now - startNanos)));
    }
  }

  /**
   * Uploads a file and then sends {@code last}, which names it. Returns the nodes that have
   * accepted both.
   */
  Set<String> upload(
      ClusterView cluster, Collection<String> nodes, RowFile.Built file, LoadRequest last)
      throws IOException {
    Collection<String> receivers = nodes;
    long offset = 0;
    long bytesMax = FIRST_CHUNK_BYTES;
    while (offset < file.size() && !receivers.isEmpty()) {
      long start = ticker.nanos();
      Chunk chunk = Chunks.read(file.path(), offset, bytesMax);
      var request = LoadRequest.newBuilder().setFile(last.getFile());
      request.getUploadBuilder().setOffset(offset).setChunk(chunk);
      receivers = askAll(cluster, receivers, request.build()).keySet();
      offset += chunk.getData().size();
      bytesMax = nextChunkBytes(chunk.getData().size(), Duration.ofNanos(ticker.nanos() - start));
    }
    return askAll(cluster, receivers, last).keySet();
  }

  /** Returns a size that a node with a low background rate accepts well within the deadline. */
  static long nextChunkBytes(long sentBytes, Duration took) {
    return Math.max(
        CHUNK_BYTES_MIN, sentBytes * CHUNK_TIME.toMillis() / Math.max(1, took.toMillis()));
  }

  /** Returns the error for an attempt that too few nodes have accepted. */
  CapstanException unavailable() {
    return CapstanException.of(Failure.UNAVAILABLE, lastFailure);
  }
}
