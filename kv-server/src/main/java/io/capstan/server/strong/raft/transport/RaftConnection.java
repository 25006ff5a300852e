package io.capstan.server.strong.raft.transport;

import io.capstan.peer.v1.RaftFrame;
import io.capstan.peer.v1.RaftGrpc;
import io.capstan.peer.v1.RaftMessage;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * An outbound connection with one stream for the requests of all groups. If the peer does not offer
 * that stream, the requests go through a {@link LegacyClient}. A connection that has failed stays
 * closed, so the protocol is negotiated again whenever a peer restarts. Confined to the {@link
 * RaftLoop}.
 */
final class RaftConnection extends ClientCall.Listener<RaftFrame> {
  /** The silence after which an idle connection is pinged. */
  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ManagedChannel channel;
  private final RaftLoop loop;
  private final ClientCall<RaftFrame, RaftFrame> stream;
  private final Outbox outbox;

  /** The unanswered calls by message id, oldest first. */
  private final Map<Long, RaftCall<?, ?>> pending = new LinkedHashMap<>();

  private final RoundTrip roundTrip = new RoundTrip();
  private boolean busySincePing;
  private boolean reportsProgress = true;
  private final long openedNanos;
  private long usedNanos;
  private long receivedNanos;
  private long lastId;
  private long pendingBytes;

  /** The highest id that was answered. The peer has received all messages before it. */
  private long deliveredId;

  private @Nullable LegacyClient legacy;
  private @Nullable Throwable failure;

  RaftConnection(ManagedChannel channel, RaftLoop loop) {
    this.channel = channel;
    this.loop = loop;
    this.openedNanos = loop.nanos();
    this.stream = channel.newCall(RaftGrpc.getExchangeMethod(), CallOptions.DEFAULT);
    this.outbox = new Outbox(loop, stream::sendMessage);
    stream.start(this, new Metadata());
    stream.request(Outbox.FRAMES_AHEAD);
  }

  void send(RaftCall<?, ?> call) {
    usedNanos = call.startNanos();
    if (failure != null) {
      call.fail(failure);
      return;
    }
    busySincePing |= call.priority() == Priority.NORMAL;
    enqueue(call);
  }

  private void enqueue(RaftCall<?, ?> call) {
    pending.put(++lastId, call);
    pendingBytes += call.appendBytes();
    transmit(lastId, call);
  }

  private void transmit(long id, RaftCall<?, ?> call) {
    if (legacy == null) {
      outbox.send(call.toMessage(id));
    } else if (LegacyProtocol.supports(call.method())) {
      legacy.send(call.toMessage(id), call.request());
    } else {
      remove(id);
      call.fail(new UnsupportedOperationException("the peer runs release 1 or 2"));
    }
  }

  @Override
  public void onHeaders(Metadata headers) {
    reportsProgress = headers.containsKey(ReceiveProgress.HEADER);
  }

  @Override
  public void onMessage(RaftFrame frame) {
    receivedNanos = loop.nanos();
    stream.request(1);
    Flushes.after(() -> frame.getMessagesList().forEach(this::receive));
  }

  private void receive(RaftMessage reply) {
    receivedNanos = loop.nanos();
    deliveredId = Math.max(deliveredId, reply.getId());
    RaftCall<?, ?> call = remove(reply.getId());
    if (call != null) {
      call.complete(reply);
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    outbox.close();
    if (failure == null && status.getCode() == Status.Code.UNIMPLEMENTED) {
      reportsProgress = false;
      legacy = new LegacyClient(channel, this::receive);
      channel.notifyWhenStateChanged(
          ConnectivityState.READY, () -> close(new IOException("the connection was lost")));
      new LinkedHashMap<>(pending).forEach(this::transmit);
    } else {
      close(status.asException());
    }
  }

  /**
   * Closes the connection if a call has been pending, and the peer silent, since the given time.
   * After a partition, TCP's backoff would delay recovery.
   */
  void closeIfSilent(long sinceNanos) {
    if (receivedNanos < sinceNanos
        && !pending.isEmpty()
        && pending.values().iterator().next().startNanos() < sinceNanos) {
      close(new TimeoutException("the peer is silent"));
    }
  }

  /** Returns false if the peer is known to stay silent while it receives a large request. */
  boolean reportsProgress() {
    return reportsProgress;
  }

  /**
   * Fails the calls that started before the given time, unless they are still queued on a slow
   * link, where a retry would only add to the queue.
   */
  void expire(long startedBeforeNanos) {
    for (long id : List.copyOf(pending.keySet())) {
      RaftCall<?, ?> call = pending.get(id);
      if (call == null || call.startNanos() >= startedBeforeNanos) {
        return;
      }
      if (id < deliveredId && (!call.isVote() || call.reply().isDone())) {
        remove(id);
        call.fail(new TimeoutException("the peer did not reply in time"));
        if (legacy != null) {
          legacy.cancel(id);
        }
      }
    }
  }

  /** Returns the size of the unanswered appends. */
  long pendingBytes() {
    return pendingBytes;
  }

  private @Nullable RaftCall<?, ?> remove(long id) {
    RaftCall<?, ?> call = pending.remove(id);
    pendingBytes -= call == null ? 0 : call.appendBytes();
    return call;
  }

  /**
   * Sends an empty term check, which the peer's event loop answers. It measures the round trip of a
   * new or busy connection, and tests a quiet one.
   */
  void pingIfDue() {
    boolean measures = busySincePing || roundTrip.nanos() == 0;
    if (failure == null && (measures || loop.nanos() - receivedNanos >= QUIET_NANOS)) {
      var ping =
          new RaftCall<>(
              RaftMethod.TERM_CHECK,
              TermCheckRequest.getDefaultInstance(),
              Priority.NORMAL,
              loop.nanos(),
              new CompletableFuture<>());
      Futures.onCompletion(
          ping.reply(),
          (reply, failure) -> {
            if (failure == null) {
              roundTrip.record(loop.nanos() - ping.startNanos());
            }
          });
      enqueue(ping);
      busySincePing = false;
    }
  }

  long roundTripNanos() {
    return roundTrip.nanos();
  }

  boolean isClosed() {
    return failure != null;
  }

  long openedNanos() {
    return openedNanos;
  }

  long usedNanos() {
    return usedNanos;
  }

  /** Fails all current and later calls with the given cause. */
  void close(Throwable cause) {
    if (failure == null) {
      failure = cause;
      outbox.close();
      channel.shutdownNow();
      List<RaftCall<?, ?>> lost = List.copyOf(pending.values());
      pending.clear();
      pendingBytes = 0;
      lost.forEach(call -> call.fail(cause));
    }
  }

  /**
   * The network's round-trip time on one connection: the minimum of the last few pings, which
   * excludes the delays of a busy CPU. Not thread-safe.
   */
  private static final class RoundTrip {
    private static final int SAMPLES = 8;

    /** Fewer pings than this can all be slow by chance. */
    private static final int SAMPLES_MIN = 3;

    private final Deque<Long> samples = new ArrayDeque<>();
    private long nanos;

    void record(long sampleNanos) {
      if (samples.size() == SAMPLES) {
        samples.removeFirst();
      }
      samples.add(sampleNanos);
      nanos = samples.size() < SAMPLES_MIN ? 0 : Collections.min(samples);
    }

    /** Returns the estimate, or 0 if there is none yet. */
    long nanos() {
      return nanos;
    }
  }
}
