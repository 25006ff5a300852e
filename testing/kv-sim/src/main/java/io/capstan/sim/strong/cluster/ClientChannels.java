package io.capstan.sim.strong.cluster;

import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.sim.strong.model.Count;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetTimeRequest;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One client's gRPC channels, whose frames the simulated network loses, reorders and duplicates.
 */
public final class ClientChannels implements ChannelFactory {
  private static final Duration CONNECT_TIME = Duration.ofMillis(1);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(1);

  /**
   * Writes with less time lose their responses, so that clients are in doubt just after commits.
   */
  private static final int LOST_BELOW_MILLIS = 30;

  private final String client;
  private final SimulatedProcess process;
  private final StrongCluster cluster;

  public ClientChannels(String client, SimulatedProcess process, StrongCluster cluster) {
    this.client = client;
    this.process = process;
    this.cluster = cluster;
  }

  @Override
  public ManagedChannel open(String hostPort) {
    return new Channel(cluster.host(hostPort.substring(0, hostPort.indexOf(':'))));
  }

  @Override
  public Executor writer() {
    return process;
  }

  @Override
  public void close() {}

  private final class Channel extends ManagedChannel {
    private final Host host;

    Channel(Host host) {
      this.host = host;
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
      return new Connection<>(host);
    }

    @Override
    public String authority() {
      return host.id();
    }

    @Override
    public ManagedChannel shutdown() {
      return this;
    }

    @Override
    public ManagedChannel shutdownNow() {
      return this;
    }

    @Override
    public boolean isShutdown() {
      return false;
    }

    @Override
    public boolean isTerminated() {
      return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return false;
    }
  }

  /** A pipeline or a unary call, which is bound to one process of the node. */
  private final class Connection<Q, R> extends ClientCall<Q, R> {
    private final String node;
    private final @Nullable Server server;
    private final Set<Long> unanswered = new HashSet<>();

    /** Null once the call has ended. */
    private @Nullable Listener<R> listener;

    private @Nullable Consumer<RequestFrame> pipeline;

    Connection(Host host) {
      this.node = host.id();
      this.server = host.server();
    }

    @Override
    public void start(Listener<R> responses, Metadata headers) {
      listener = responses;
      Runnable reset = () -> process.after(CONNECT_TIME, () -> end(Status.UNAVAILABLE));
      if (server == null) {
        reset.run();
      } else {
        server.onKill(reset);
      }
    }

    @Override
    public void sendMessage(Q message) {
      if (server == null) {
        return;
      }
      if (message instanceof RequestFrame frame) {
        send(server, frame);
      } else if (message instanceof GetClusterRequest) {
        ask(server, server.node::cluster);
      } else if (message instanceof GetTimeRequest) {
        ask(server, server::time);
      } else {
        cluster.verdict.violated("the simulation lacks the call for " + message.getClass());
      }
    }

    private void ask(Server to, Supplier<Object> handler) {
      process.after(CALL_TIMEOUT, () -> end(Status.DEADLINE_EXCEEDED));
      cluster.network.sendOnce(client, node, () -> to.process.run(() -> respond(handler.get())));
    }

    private void send(Server to, RequestFrame frame) {
      for (RequestFrame.Item item : frame.getItemsList()) {
        cluster.commits.sent(item);
        cluster.verdict.count(
            Count.PACKS_ACROSS_SHARDS, Math.min(1, item.getGets().getShardsCount()));
        cluster.verdict.count(
            Count.PACKS_ACROSS_SESSIONS, Math.min(1, item.getGets().getSessionsCount()));
        if (item.getHeader().hasRequestId()
            && item.getHeader().getDeadlineMillis() < LOST_BELOW_MILLIS) {
          unanswered.addAll(item.hasPuts() ? item.getPuts().getIdsList() : List.of(item.getId()));
        }
      }
      frame
          .getItemsList()
          .forEach(item ->
              cluster.verdict.trace(
                  () -> client + " to " + node + " " + StrongCluster.print(item)));
      if (pipeline == null) {
        pipeline = to.openPipeline(response -> respond(withoutLostItems(response)));
      }
      Consumer<RequestFrame> receiver = pipeline;
      cluster.network.send(client, node, () -> to.process.run(() -> receiver.accept(frame)));
    }

    private ResponseFrame withoutLostItems(ResponseFrame frame) {
      return frame.toBuilder()
          .clearItems()
          .addAllItems(
              frame.getItemsList().stream()
                  .filter(item ->
                      !unanswered.contains(
                          item.hasPuts() ? item.getPuts().getIds(0) : item.getId()))
                  .toList())
          .build();
    }

    private void respond(Object response) {
      cluster.network.send(node, client, () -> process.run(() -> receive(response)));
    }

    @SuppressWarnings("unchecked") // the request's type determines that of the response
    private void receive(Object response) {
      if (listener == null) {
        return;
      }
      if (response instanceof ResponseFrame frame) {
        frame
            .getItemsList()
            .forEach(item ->
                cluster.verdict.trace(
                    () -> client + " from " + node + " " + StrongCluster.print(item)));
      }
      listener.onMessage((R) response);
      if (pipeline == null) {
        end(Status.OK);
      }
    }

    private void end(Status status) {
      Listener<R> open = listener;
      listener = null;
      if (open != null) {
        open.onClose(status, new Metadata());
      }
    }

    @Override
    public boolean isReady() {
      return server != null;
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      process.execute(() -> end(Status.CANCELLED));
    }

    @Override
    public void request(int count) {}

    @Override
    public void halfClose() {}
  }
}
