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

/** A pool with one gRPC channel for each node that serves the etcd API. Thread-safe. */
public final class EtcdNodes implements AutoCloseable {
  private static final Duration CONNECT_MAX = Duration.ofSeconds(1);

  private final ChannelFactory factory = new PlaintextChannels(1);
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final UnaryOperator<String> addresses;
  private final Poll poll = new Poll(Ticker.system(), Duration.ofMillis(50));

  /**
   * Creates a pool that connects lazily.
   *
   * @param addresses maps a node id to the {@code host:port} that a colocated client uses
   */
  public EtcdNodes(UnaryOperator<String> addresses) {
    this.addresses = addresses;
  }

  /** Creates a client for one logical process. {@code limit} is the request timeout. */
  public StoreClient client(Lane lane, Duration limit, Ticker ticker) {
    return new EtcdClient(this, lane.localReads(), limit, ticker);
  }

  /**
   * Makes a call without retrying. If there is no connection, the call is not sent and the failure
   * is definite.
   *
   * @throws EtcdException if the call is rejected or gets no response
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
   * Returns a connected channel, for calls without a deadline.
   *
   * @throws EtcdException if no connection can be established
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
