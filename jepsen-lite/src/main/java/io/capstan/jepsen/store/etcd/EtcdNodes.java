package io.capstan.jepsen.store.etcd;

import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.workload.Lane;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.PlaintextChannels;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Connections to nodes that serve the etcd API, one to each.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class EtcdNodes implements AutoCloseable {
  private static final Duration CONNECT_MAX = Duration.ofSeconds(1);

  private final ChannelFactory factory = new PlaintextChannels(1);
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final UnaryOperator<String> addresses;
  private final Poll poll = new Poll(Ticker.system(), Duration.ofMillis(50));

  /**
   * Connects to none yet.
   *
   * @param addresses where a client beside a node finds it, {@code host:port} by id
   */
  public EtcdNodes(UnaryOperator<String> addresses) {
    this.addresses = addresses;
  }

  /**
   * The client of one process.
   *
   * @param limit how long a request may take
   */
  public StoreClient client(Lane lane, Duration limit, Ticker ticker) {
    return new EtcdClient(this, lane.localReads(), limit, ticker);
  }

  /**
   * Makes a call, once. Without a connection it is not sent, and so has certainly not happened.
   *
   * @throws EtcdException when there is no answer, or a refusal
   */
  <T> T call(String node, Duration limit, Function<Channel, T> call) {
    ManagedChannel channel = connected(node);
    Deadline deadline = Deadline.after(limit.toNanos(), TimeUnit.NANOSECONDS);
    try {
      return call.apply(
          new Channel() {
            @Override
            public <Q, A> ClientCall<Q, A> newCall(
                MethodDescriptor<Q, A> method, CallOptions options) {
              return channel.newCall(method, options.withDeadline(deadline));
            }

            @Override
            public String authority() {
              return channel.authority();
            }
          });
    } catch (StatusRuntimeException e) {
      throw EtcdException.of(e.getStatus());
    }
  }

  /**
   * For calls without a deadline.
   *
   * @throws EtcdException when there is no connection
   */
  ManagedChannel connected(String node) {
    ManagedChannel channel = channels.computeIfAbsent(addresses.apply(node), factory::open);
    boolean ready =
        poll.until(
            CONNECT_MAX,
            () -> {
              ConnectivityState state = channel.getState(true);
              if (state == ConnectivityState.TRANSIENT_FAILURE) {
                channel.resetConnectBackoff();
              }
              return state == ConnectivityState.READY;
            });
    if (!ready) {
      throw EtcdException.notSent("no connection to " + node);
    }
    return channel;
  }

  @Override
  public void close() {
    factory.close();
  }
}
