package io.capstan.server.transport.budget;

import io.capstan.runtime.Ticker;
import io.grpc.netty.shaded.io.netty.util.internal.PlatformDependent;
import java.net.SocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node-wide memory pools of the gRPC ports. Thread-safe.
 *
 * <p>No call waits for a pool, so partly received messages cannot deadlock: a call that does not
 * fit is refused. A shortage also ends the calls whose clients have stopped sending or reading, so
 * that a retry finds room.
 */
public final class GrpcMemory {
  private static final Logger LOG = LoggerFactory.getLogger(GrpcMemory.class);

  /** Room for the largest request or response, however small the heap is. */
  private static final long POOL_BYTES_MIN = 24 << 20;

  private static final long EVICTION_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  final MemoryPool calls;
  final MemoryPool requests;
  final MemoryPool streamBuffers;
  final MemoryPool responses;

  /** The allowances of streams for unsent bytes. A stream that gets none is not refused. */
  final MemoryPool sendBuffers;

  final Ticker ticker;

  private final Set<BudgetedConnection> connections = ConcurrentHashMap.newKeySet();
  private final MemoryPool.Share detachedCalls;
  private final AtomicLong lastEvictionNanos;
  private final AtomicLong lastWarningNanos;
  private final AtomicLong canceledCalls = new AtomicLong();

  /** Creates the pools for a JVM with these limits on its heap and its direct memory. */
  public GrpcMemory(long heapBytes, long directBytes, Ticker ticker) {
    this.ticker = ticker;
    this.lastEvictionNanos = new AtomicLong(ticker.nanos());
    this.lastWarningNanos = new AtomicLong(ticker.nanos() - WARNING_INTERVAL_NANOS);
    long either = Math.min(heapBytes, directBytes);
    this.calls = pool("open calls", heapBytes / 4, /* heapWeight= */ 0);
    this.detachedCalls = calls.new Share();
    // A write is also copied into a log entry.
    this.requests = pool("requests", either / 6, /* heapWeight= */ 2);
    this.streamBuffers =
        pool("partly received stream messages", directBytes / 3, /* heapWeight= */ 0);
    this.responses = pool("unsent responses", either / 4, /* heapWeight= */ 1);
    this.sendBuffers = new MemoryPool("send buffers", either / 16, /* heapWeight= */ 0, () -> {});
    HeapCeiling.reclaimFrom(this);
  }

  public static GrpcMemory ofThisProcess() {
    return new GrpcMemory(
        Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory(), Ticker.system());
  }

  private MemoryPool pool(String contents, long bytes, int heapWeight) {
    return new MemoryPool(
        contents, Math.max(POOL_BYTES_MIN, bytes), heapWeight, this::evictStalledCalls);
  }

  /**
   * Opens memory for a stream that gets none from a gRPC port. The state of all such streams counts
   * as that of one connection. The caller must close it.
   */
  public StreamMemory openStream() {
    return new StreamMemory(
        new CallReservation(detachedCalls), requests.new Share(), responses.new Share(), () -> {});
  }

  /** Returns the bytes in use in all pools. */
  public long usedBytes() {
    return calls.used()
        + requests.used()
        + streamBuffers.used()
        + responses.used()
        + sendBuffers.used();
  }

  void evictStalledCalls() {
    if (tryStartInterval(lastEvictionNanos, EVICTION_INTERVAL_NANOS)) {
      connections.forEach(BudgetedConnection::evictStalledCalls);
    }
  }

  /** Logs that a call was canceled to free its memory, at most once per minute. */
  void canceled(SocketAddress client) {
    long total = canceledCalls.incrementAndGet();
    if (tryStartInterval(lastWarningNanos, WARNING_INTERVAL_NANOS)) {
      LOG.warn(
          "Canceled a gRPC call from {} with unread responses, because this node is short of memory"
              + " ({} since it started); check that all clients read, or increase the heap",
          client,
          total);
    }
  }

  /** Returns true to one caller if the interval that began at {@code startNanos} is over. */
  private boolean tryStartInterval(AtomicLong startNanos, long intervalNanos) {
    long now = ticker.nanos();
    long start = startNanos.get();
    return now - start >= intervalNanos && startNanos.compareAndSet(start, now);
  }

  void opened(BudgetedConnection connection) {
    connections.add(connection);
  }

  void closed(BudgetedConnection connection) {
    connections.remove(connection);
  }

  int connectionCount() {
    return connections.size();
  }
}
