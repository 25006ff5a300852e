package io.capstan.server.strong.raft.transport;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;

/**
 * A node's outbound Raft connections, which are opened on demand. Thread-safe; never blocks.
 *
 * <p>Replies complete on the {@link RaftLoop}. One periodic sweep enforces all timeouts, so a
 * request needs no timer.
 */
public final class RaftLinks {
  private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long RECONNECT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long IDLE_NANOS_MAX = TimeUnit.MINUTES.toNanos(3);

  private static final int CONGESTED_BYTES = 512 << 10;

  private static final long DISTANT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** The timeout of a bulk request, as a multiple of the usual one. */
  private static final int BULK_TIMEOUTS = 10;

  private final RaftTransport transport;
  private final RaftLoop loop;
  private final long timeoutNanos;

  /** The address that each voter had when it was added, from the groups' logs. */
  private final Map<RaftPeerId, String> logged = new ConcurrentHashMap<>();

  /** The voters' current addresses, cached until the next sweep. */
  private final Map<RaftPeerId, String> resolved = new ConcurrentHashMap<>();

  // Confined to the loop. Connections are keyed by address.
  private final Map<String, RaftConnection> normal = new HashMap<>();
  private final Map<String, RaftConnection> bulk = new HashMap<>();
  private boolean sweeping;
  private boolean closed;

  public RaftLinks(RaftTransport transport, RaftLoop loop, Duration timeout) {
    this.transport = transport;
    this.loop = loop;
    this.timeoutNanos = timeout.toNanos();
  }

  public RaftLoop loop() {
    return loop;
  }

  /** Registers voters, whose addresses apply unless the transport knows newer ones. */
  public void add(Collection<RaftPeer> peers) {
    peers.forEach(peer -> logged.put(peer.getId(), peer.getAddress()));
  }

  /** Sends a request to a voter. See {@link #callAddress}. */
  public <Q, R> CompletableFuture<RaftReply<R>> call(
      RaftPeerId peer, RaftMethod<Q, R> method, Q request, Priority priority) {
    String address = address(peer);
    return address == null
        ? CompletableFuture.failedFuture(new IOException("the address of " + peer + " is unknown"))
        : callAddress(address, method, request, priority);
  }

  /**
   * Returns true if more entries for a voter would delay its heartbeats. Must be called on the
   * loop.
   */
  public boolean isCongested(RaftPeerId peer) {
    RaftConnection connection = normal.get(address(peer));
    return connection != null && connection.pendingBytes() >= CONGESTED_BYTES;
  }

  /** Returns true if a voter is across a wide-area network. Must be called on the loop. */
  public boolean isDistant(RaftPeerId peer) {
    return roundTripNanos(peer) >= DISTANT_NANOS;
  }

  /**
   * Returns true unless the bulk appends of all groups fill a voter's flow-control window. Must be
   * called on the loop.
   */
  public boolean hasRoom(RaftPeerId peer) {
    RaftConnection connection = bulk.get(address(peer));
    return connection == null || connection.pendingBytes() < RaftTransport.WINDOW_BYTES;
  }

  private @Nullable String address(RaftPeerId peer) {
    return resolved.computeIfAbsent(
        peer, id -> transport.addresses().apply(id.toString()).orElse(logged.get(id)));
  }

  /**
   * Returns the network's round-trip time to a voter, or 0 if unknown. Must be called on the loop.
   */
  public long roundTripNanos(RaftPeerId peer) {
    RaftConnection connection = normal.get(address(peer));
    return connection == null ? 0 : connection.roundTripNanos();
  }

  /**
   * Sends a request. Requests that share a connection arrive in the order of the calls.
   *
   * @return the reply; fails with {@link UnsupportedOperationException} if the peer's release lacks
   *     the method. After any other failure, the peer may or may not have handled the request
   */
  public <Q, R> CompletableFuture<RaftReply<R>> callAddress(
      String address, RaftMethod<Q, R> method, Q request, Priority priority) {
    var call = new RaftCall<>(method, request, priority, loop.nanos(), new CompletableFuture<>());
    if (!loop.offer(() -> send(address, call))) {
      call.fail(stopping());
    }
    return call.reply();
  }

  private void send(String address, RaftCall<?, ?> call) {
    if (closed) {
      call.fail(stopping());
      return;
    }
    try {
      connection(call.priority() == Priority.BULK ? bulk : normal, address).send(call);
    } catch (RuntimeException e) {
      call.fail(e);
    }
    sweepSoon();
  }

  private RaftConnection connection(Map<String, RaftConnection> open, String address) {
    RaftConnection connection = open.get(address);
    if (connection == null
        || (connection.isClosed() && loop.nanos() - connection.openedNanos() >= RECONNECT_NANOS)) {
      connection = new RaftConnection(transport.connect(address, loop), loop);
      open.put(address, connection);
    }
    return connection;
  }

  private void sweepSoon() {
    if (!sweeping) {
      sweeping = true;
      var unused = loop.schedule(this::sweep, SWEEP_NANOS - loop.nanos() % SWEEP_NANOS);
    }
  }

  private void sweep() {
    sweeping = false;
    resolved.clear();
    expire(normal, timeoutNanos);

    bulk.forEach((address, connection) -> {
      if (!normal.containsKey(address)) {
        connection.close(new IOException("the peer is unreachable"));
      }
    });
    expire(bulk, BULK_TIMEOUTS * timeoutNanos);
    if (!normal.isEmpty()) {
      sweepSoon();
    }
  }

  private void expire(Map<String, RaftConnection> open, long afterNanos) {
    long now = loop.nanos();
    for (RaftConnection connection : open.values()) {
      connection.closeIfSilent(now - (connection.reportsProgress() ? timeoutNanos : afterNanos));
      connection.expire(now - afterNanos);
      connection.pingIfDue();
      if (now - connection.usedNanos() > IDLE_NANOS_MAX) {
        connection.close(new IOException("the connection is idle"));
      }
    }
    open.values().removeIf(RaftConnection::isClosed);
  }

  /** Closes the connections, and fails all current and later calls. */
  public void close() {
    loop.execute(() -> {
      closed = true;
      normal.values().forEach(connection -> connection.close(stopping()));
      bulk.values().forEach(connection -> connection.close(stopping()));
    });
  }

  private static IOException stopping() {
    return new IOException("this node is shutting down");
  }
}
