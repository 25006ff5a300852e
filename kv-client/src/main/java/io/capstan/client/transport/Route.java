package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.v1.AdminGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The channel to one member, which uses a direct connection if it can, and otherwise a tunnel
 * through a seed (decision 033).
 *
 * <p>Calls wait until a connection has been verified. A direct channel is then kept through
 * outages, so its calls fail as fast as gRPC notices, while tunnels are tried in the background. A
 * tunnel is used until it breaks or a direct connection succeeds. No call is ever moved or repeated
 * here.
 *
 * <p>Thread-safe. All state changes on {@link Routes#serial}.
 */
final class Route extends Channel {
  /** The time for which a silent direct connection is the only attempt. */
  private static final Duration HEAD_START = Duration.ofMillis(500);

  /** The time for a direct connection to a member that has just responded through a tunnel. */
  private static final Duration RECHECK = Duration.ofMillis(300);

  /** The minimum time between attempts of the kind that is expected to work. */
  private static final Duration RETRY = Duration.ofMillis(50);

  private static final Duration BACKGROUND_RETRY = Duration.ofSeconds(1);
  private static final Duration WAIT_STEP = Duration.ofMillis(100);
  private static final int PROBE_DOUBLINGS = 4;

  /**
   * The probes, 47 s in all, that outlast a restarted node's old address in the JVM's DNS cache.
   */
  private static final int QUIET_PROBES = 6;

  /** The text with which every release refuses GetCluster until the node has joined. */
  private static final String UNFORMED = "has not formed or joined a cluster";

  /** A verified channel, and the view of it that calls use. */
  private record Connection(ManagedChannel channel, Channel calls, boolean direct) {
    static Connection ofSocket(ManagedChannel channel) {
      return new Connection(channel, channel, true);
    }

    static Connection ofTunnel(ManagedChannel channel, Ticker ticker) {
      return new Connection(
          channel, ClientInterceptors.intercept(channel, new IdleCheck(ticker)), false);
    }

    boolean is(ConnectivityState state) {
      return channel.getState(false) == state;
    }

    boolean isUsable() {
      return direct || is(ConnectivityState.READY);
    }
  }

  private final String address;
  private final Routes routes;
  private final Connector connector;
  private final boolean mayConnectDirectly;
  private final ConnectAttempts direct;
  private final ConnectAttempts tunnel;
  private final List<CompletableFuture<Channel>> waiting = new ArrayList<>();
  private volatile @Nullable Connection current;
  private @Nullable String lastSeed;

  /** Ends the wait for the direct attempt that precedes the first fallback. Idempotent. */
  private Runnable endRecheck = () -> {};

  Route(String address, Routes routes) {
    this.address = address;
    this.routes = routes;
    this.connector = routes.connector;
    this.mayConnectDirectly = !routes.settings.seedsOnly() || connector.seeds.contains(address);
    this.direct = new ConnectAttempts(routes.settings.ticker());
    this.tunnel = new ConnectAttempts(routes.settings.ticker());
  }

  @Override
  public String authority() {
    return address;
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    Connection known = current;
    if (known != null && known.isUsable()) {
      if (known.is(ConnectivityState.TRANSIENT_FAILURE)) {
        routes.serial.execute(this::tunnelIfDue);
      } else if (!known.is(ConnectivityState.READY)) {
        routes.later(HEAD_START, () -> tunnelIfConnecting(known));
      }
      return known.calls().newCall(method, options);
    }
    CompletableFuture<Channel> found = new CompletableFuture<>();
    CompletableFuture<Channel> channel =
        method.equals(AdminGrpc.getGetNodeStatusMethod())
            ? found.exceptionallyCompose(this::toUnformedNode)
            : found;
    routes.serial.execute(() -> await(found, options.getDeadline()));
    return new DeferredCall<>(method, options, channel);
  }

  /** Returns a channel for one status request, if the node cannot be verified until it joins. */
  private CompletableFuture<Channel> toUnformedNode(Throwable unreachable) {
    if (connector.isClosed() || !direct.reason().contains(UNFORMED)) {
      return CompletableFuture.failedFuture(unreachable);
    }
    ManagedChannel channel = connector.unverified(address);
    routes.later(BACKGROUND_RETRY, channel::shutdown);
    return CompletableFuture.completedFuture(channel);
  }

  boolean isDirect() {
    Connection known = current;
    return known != null && known.direct();
  }

  void resetConnectBackoff() {
    Connection known = current;
    if (known != null) {
      known.channel().resetConnectBackoff();
    }
  }

  /** Shares the channel of the seed with this address, which saves a connection and its check. */
  void useSeedChannel() {
    routes.serial.execute(() -> {
      if (current == null) {
        use(Connection.ofSocket(connector.seeds.channel(address)));
      }
    });
  }

  /** Stops waiting for a direct connection, because another member has needed a tunnel. */
  void relayingStarted() {
    endRecheck.run();
    if (!waiting.isEmpty()) {
      tunnelIfDue();
    }
  }

  void close() {
    release(call ->
        call.completeExceptionally(
            CapstanException.of(Failure.UNAVAILABLE, "the client is closed")));
  }

  // Waiting calls.

  private void await(CompletableFuture<Channel> call, @Nullable Deadline deadline) {
    waiting.add(call);
    Connection known = current;
    if (connector.isClosed()) {
      close();
    } else if (known != null && known.isUsable()) {
      release(each -> each.complete(known.calls()));
    } else {
      search();
      limitWait(call, deadline, HEAD_START);
    }
  }

  /**
   * Fails a call at its deadline. A pipeline has none, but its requests are retried on other nodes,
   * so it does not wait long for an attempt that will probably fail.
   */
  private void limitWait(
      CompletableFuture<Channel> call, @Nullable Deadline deadline, Duration step) {
    if (call.isDone()) {
      waiting.removeIf(CompletableFuture::isDone);
      return;
    }
    long nanos = deadline == null ? Long.MAX_VALUE : deadline.timeRemaining(TimeUnit.NANOSECONDS);
    routes.later(
        Duration.ofNanos(Math.min(nanos, step.toNanos())),
        () -> {
          if (deadline == null ? isProbablyUnreachable() : deadline.isExpired()) {
            call.completeExceptionally(unreachable());
          } else if (!call.isDone() && direct.hasFailed()) {
            tunnelIfDue(); // a silent direct attempt outlasts a failed tunnel
          }
          limitWait(call, deadline, WAIT_STEP);
        });
  }

  private boolean isProbablyUnreachable() {
    return !routes.isRelaying()
        && (routes.isAnyDirect()
            ? !direct.isRunning()
            : tunnel.hasFailedWith(Failure.VERSION_UNSUPPORTED));
  }

  /** Calls wait for the kind of attempt that the client depends on, and for the other only once. */
  private void failUnlessPending() {
    boolean relaying = routes.isRelaying();
    boolean awaitsDirect = direct.isRunning() && !(relaying && direct.hasFailed());
    boolean awaitsTunnel = tunnel.isRunning() && (relaying || !tunnel.hasFailed());
    if (!awaitsDirect && !awaitsTunnel) {
      release(call -> call.completeExceptionally(unreachable()));
    }
  }

  private void release(Consumer<CompletableFuture<Channel>> outcome) {
    waiting.forEach(outcome);
    waiting.clear();
  }

  private CapstanException unreachable() {
    boolean oldSeed = tunnel.hasFailedWith(Failure.VERSION_UNSUPPORTED);
    List<String> ways = new ArrayList<>();
    if (mayConnectDirectly) {
      ways.add("directly (%s)".formatted(direct.reason()));
    }
    if (lastSeed != null) {
      ways.add(
          "through the seed %s (%s)"
              .formatted(
                  lastSeed,
                  oldSeed
                      ? "it responds, but only release 4 and later can relay"
                      : tunnel.reason()));
    }
    String message =
        "the advertised address %s cannot be reached %s"
            .formatted(address, String.join(" or ", ways));
    Failure code = (oldSeed ? direct : tunnel).rejection().orElse(Failure.UNAVAILABLE);
    return CapstanException.of(code, message);
  }

  // Attempts.

  private void search() {
    boolean relaying = routes.isRelaying();
    if (mayConnectDirectly && direct.isDue(relaying ? BACKGROUND_RETRY : RETRY)) {
      connectDirectly(this::fallBack);
      routes.later(HEAD_START, this::endHeadStart);
    }
    if (relaying || direct.hasFailed()) {
      tunnelIfDue();
    }
    failUnlessPending();
  }

  private void endHeadStart() {
    if (direct.isRunning() && !direct.hasFailed()) {
      direct.failed(CapstanException.of(Failure.UNAVAILABLE, "no response"));
      fallBack();
    }
  }

  private void fallBack() {
    if (!waiting.isEmpty()) {
      if (!tunnel.hasFailed()) {
        tunnelIfDue();
      }
      failUnlessPending();
    }
  }

  private void connectDirectly(Runnable onFailure) {
    attempt(
        direct, connector.direct(address), channel -> use(Connection.ofSocket(channel)), onFailure);
  }

  /** Tries a tunnel early, because gRPC's connect timeout is as long as a typical deadline. */
  private void tunnelIfConnecting(Connection known) {
    if (known.equals(current) && known.is(ConnectivityState.CONNECTING)) {
      tunnelIfDue();
    }
  }

  private void tunnelIfDue() {
    if (tunnel.isDue(routes.isRelaying() ? RETRY : BACKGROUND_RETRY)) {
      connectThrough(connector.seeds.after(lastSeed).iterator());
    }
  }

  private void connectThrough(Iterator<String> seeds) {
    String seed = seeds.next();
    lastSeed = seed;
    Runnable tryNext =
        once(() -> {
          if (seeds.hasNext() && !isConnected()) {
            connectThrough(seeds);
          }
        });
    CompletableFuture<ManagedChannel> opening = connector.through(seed, address);
    routes.later(
        HEAD_START,
        () -> {
          if (!opening.isDone() && !connector.seeds.isReady(seed)) {
            tryNext.run();
          }
        });
    attempt(
        tunnel,
        opening,
        channel -> tunnelOpened(Connection.ofTunnel(channel, routes.settings.ticker())),
        () -> {
          if (tunnel.hasFailedWith(Failure.EPOCH_STALE)) {
            routes.settings.refreshView().run();
          }
          boolean seedFailed =
              !connector.seeds.isReady(seed) || tunnel.hasFailedWith(Failure.VERSION_UNSUPPORTED);
          if (seedFailed) {
            tryNext.run();
          }
          failUnlessPending();
        });
  }

  private void attempt(
      ConnectAttempts kind,
      CompletableFuture<ManagedChannel> result,
      Consumer<ManagedChannel> onSuccess,
      Runnable onFailure) {
    kind.started();
    Futures.onCompletionAsync(
        result,
        routes.serial,
        (channel, failure) -> {
          kind.ended();
          if (connector.isClosed()) {
            return;
          }
          if (channel == null) {
            kind.failed(GrpcErrors.fromStatus(Objects.requireNonNull(failure)));
            onFailure.run();
          } else {
            kind.succeeded();
            onSuccess.accept(channel);
          }
        });
  }

  /**
   * Tries the direct way again before the first fallback, because the node may just have started.
   */
  private void tunnelOpened(Connection opened) {
    if (routes.isRelaying() || isConnectedDirectly()) {
      use(opened);
      return;
    }
    tunnel.started();
    Runnable decide =
        once(() -> {
          tunnel.ended();
          if (current == null && opened.isUsable()) {
            announce();
          }
          use(opened);
        });
    endRecheck = decide;
    connectDirectly(() -> {
      decide.run();
      failUnlessPending();
    });
    routes.later(RECHECK, decide);
  }

  private static Runnable once(Runnable task) {
    AtomicBoolean ran = new AtomicBoolean();
    return () -> {
      if (!ran.getAndSet(true)) {
        task.run();
      }
    };
  }

  private boolean isConnected() {
    Connection known = current;
    return known != null && known.is(ConnectivityState.READY);
  }

  private boolean isConnectedDirectly() {
    return isDirect() && isConnected();
  }

  /**
   * Switches to a connection, unless one that is as good works. Calls on the previous one run to
   * their end.
   */
  private void use(Connection next) {
    if ((next.direct() ? isConnectedDirectly() : isConnected()) || !next.isUsable()) {
      next.channel().shutdownNow();
      failUnlessPending();
      return;
    }
    Connection previous = current;
    current = next;
    routes.setRelayed(address, !next.direct());
    if (previous != null) {
      retire(previous.channel());
    }
    release(call -> call.complete(next.calls()));
    if (!next.direct()) {
      probeLater(next, 1);
    }
  }

  private void retire(ManagedChannel previous) {
    routes.switched(address);
    if (!connector.seeds.owns(previous)) {
      routes.later(BACKGROUND_RETRY, previous::shutdown); // another thread may be starting a call
    }
  }

  /** Keeps trying to connect directly while a tunnel is in use. */
  private void probeLater(Connection inUse, int probe) {
    routes.later(
        BACKGROUND_RETRY.multipliedBy(1L << Math.min(probe - 1, PROBE_DOUBLINGS)),
        () -> {
          if (!inUse.equals(current) || !mayConnectDirectly || !connector.isMember(address)) {
            return;
          }
          if (direct.isDue(RETRY)) {
            connectDirectly(() -> {
              if (probe >= QUIET_PROBES && inUse.isUsable()) {
                announce();
              }
              failUnlessPending();
            });
          }
          probeLater(inUse, probe + 1);
        });
  }

  private void announce() {
    routes.announce(address, direct.reason(), Objects.requireNonNull(lastSeed));
  }
}
