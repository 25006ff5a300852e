package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The stream of replica requests on one connection, reopened whenever it breaks. The owner must
 * call {@link #maintain} periodically. Thread-safe.
 *
 * <p>A slow disk must not look like a lost connection, so the two are judged separately. A peer
 * that is silent while requests are in flight gets a probe, and the connection is dropped if the
 * silence continues. A peer that responds keeps its stream until a write is older than any caller's
 * deadline.
 */
final class ReplicaLink implements PeerLinks.Link {
  /** The maximum heap that the requests in flight occupy. */
  private static final long UNANSWERED_BYTES_MAX = 32L << 20;

  /** A probe is sent after a silence of the timeout divided by this. */
  private static final int PROBE_DIVISOR = 10;

  /**
   * The round trip from which even an idle link is probed. Relays leave most distant links idle,
   * and anti-entropy must still notice their outages.
   */
  private static final long DISTANT_NANOS = Duration.ofMillis(10).toNanos();

  /** The round trips of TCP, TLS and the first call. */
  private static final int HANDSHAKE_ROUND_TRIPS = 4;

  private static final long MARK_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  private final PeerConnection connection;
  private final ReplicaFrame template;
  private final LongSupplier epoch;
  private final Duration helloTimeout;
  private final long timeoutNanos;
  private final long requestAgeMaxNanos;
  private final Ticker ticker;
  private volatile @Nullable ReplicaStream stream;
  // Guarded by this.
  private long progressSeen;
  private long silentSinceNanos;
  private boolean probed;
  private long roundTripNanos;
  private final Deque<Mark> marks = new ArrayDeque<>();

  /** The latest request ID at some time. Marks date requests without a clock read for each. */
  private record Mark(long id, long nanos) {}

  private enum Health {
    RESPONSIVE,
    NEEDS_PROBE,
    SILENT
  }

  /**
   * Creates a link, which opens its stream on the first call to {@link #maintain}.
   *
   * @param template the frame template, without requests or epoch
   * @param timeout the timeout of calls between nodes, half of which a probe may take
   * @param requestAgeMax the age at which no caller waits for a request any longer
   */
  ReplicaLink(
      PeerConnection connection,
      ReplicaFrame template,
      LongSupplier epoch,
      Duration helloTimeout,
      Duration timeout,
      Duration requestAgeMax,
      Ticker ticker) {
    this.connection = connection;
    this.template = template;
    this.epoch = epoch;
    this.helloTimeout = helloTimeout;
    this.timeoutNanos = timeout.toNanos();
    this.requestAgeMaxNanos = Math.max(timeoutNanos, requestAgeMax.toNanos());
    this.ticker = ticker;
  }

  @Override
  public String address() {
    return connection.address();
  }

  /** Returns true if the stream is open and has no request in flight. */
  boolean isIdle() {
    ReplicaStream now = stream;
    return now != null && now.isOpen() && !now.isWaiting();
  }

  /** Returns true if the peer has sent nothing since the last probe. */
  synchronized boolean awaitsProbe() {
    ReplicaStream now = stream;
    return probed && now != null && now.framesReceived() == progressSeen;
  }

  boolean isUp() {
    ReplicaStream now = stream;
    return now != null && now.isOpen();
  }

  CompletionStage<ReplicaAnswer> send(ReplicaRequest.Builder request) {
    ReplicaStream now = stream;
    if (now == null || !now.isOpen()) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.UNAVAILABLE, "no stream to the replica at " + connection.address()));
    }
    return now.send(request);
  }

  /** Sets the measured round trip, by which the timeouts of probes and handshakes grow. */
  synchronized void setRoundTrip(long nanos) {
    roundTripNanos = nanos < DISTANT_NANOS ? 0 : nanos;
  }

  /** Opens the stream if it is not open, and aborts it if it makes no progress. */
  void maintain() {
    ReplicaStream now = stream;
    if (now == null || !now.isOpen()) {
      reopenIfBroken();
      return;
    }
    Health health = health(now);
    if (health == Health.SILENT) {
      now.abort(unavailable("has stopped responding"));
      connection.disconnect();
    } else if (health == Health.NEEDS_PROBE) {
      now.probe();
    }
    long overdueId = overdueId(now);
    if (overdueId > 0) {
      now.expire(overdueId, () -> unavailable("left a request unanswered for timeout-request-max"));
    }
  }

  private CapstanException unavailable(String problem) {
    return CapstanException.of(
        Failure.UNAVAILABLE, "the replica at " + connection.address() + " " + problem);
  }

  @Override
  public void close() {
    ReplicaStream now = stream;
    if (now != null) {
      now.abort(CapstanException.of(Failure.UNAVAILABLE, "this node is shutting down"));
    }
    connection.close();
  }

  private synchronized Health health(ReplicaStream now) {
    long frames = now.framesReceived();
    long nanos = ticker.nanos();
    boolean isWaiting = now.isWaiting();
    long probeAfterNanos = isWaiting ? timeoutNanos / PROBE_DIVISOR + roundTripNanos : timeoutNanos;
    if ((!isWaiting && roundTripNanos == 0) || frames != progressSeen) {
      progressSeen = frames;
      silentSinceNanos = nanos;
      probed = false;
    } else if (!probed && nanos - silentSinceNanos >= probeAfterNanos) {
      silentSinceNanos = nanos;
      probed = true;
      return Health.NEEDS_PROBE;
    }
    return probed && nanos - silentSinceNanos >= timeoutNanos / 2 + 2 * roundTripNanos
        ? Health.SILENT
        : Health.RESPONSIVE;
  }

  /** Returns the ID up to which requests have become overdue since the last call, or 0. */
  private synchronized long overdueId(ReplicaStream now) {
    long nanos = ticker.nanos();
    if (now.isWaiting()
        && (marks.isEmpty() || nanos - marks.getLast().nanos() >= MARK_INTERVAL_NANOS)) {
      marks.add(new Mark(now.lastId(), nanos));
    }
    long id = 0;
    while (!marks.isEmpty() && nanos - marks.getFirst().nanos() >= requestAgeMaxNanos) {
      id = marks.removeFirst().id();
    }
    return id;
  }

  private synchronized void reopenIfBroken() {
    ReplicaStream last = stream;
    if (last != null && !last.isBroken()) {
      return;
    }
    ReplicaStream opening =
        new ReplicaStream(
            template.toBuilder().setEpoch(epoch.getAsLong()).build(), UNANSWERED_BYTES_MAX);
    progressSeen = 0;
    silentSinceNanos = ticker.nanos();
    probed = false;
    marks.clear();
    opening.connect(
        connection,
        PeerGrpc.getReplicateMethod(),
        helloTimeout.plusNanos(HANDSHAKE_ROUND_TRIPS * roundTripNanos));
    stream = opening;
  }
}
