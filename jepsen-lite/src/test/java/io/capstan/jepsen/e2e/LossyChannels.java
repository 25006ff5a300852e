package io.capstan.jepsen.e2e;

import io.capstan.transport.ChannelFactory;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Channels that lose the requests or the responses of the data pipeline on demand. */
final class LossyChannels implements ChannelFactory, ClientInterceptor {
  private final List<ManagedChannel> opened = new CopyOnWriteArrayList<>();
  private volatile Class<?> lost = Void.class;

  /** Drops all messages of a type from now on; {@code Void} drops none. */
  void lose(Class<?> type) {
    lost = type;
  }

  @Override
  public ManagedChannel open(String hostPort) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(hostPort, InsecureChannelCredentials.create())
            .intercept(this)
            .build();
    opened.add(channel);
    return channel;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void sendMessage(Q message) {
        if (!lost.isInstance(message)) {
          super.sendMessage(message);
        }
      }

      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(lossy(listener, this), headers);
      }
    };
  }

  private <R> ClientCall.Listener<R> lossy(ClientCall.Listener<R> listener, ClientCall<?, R> call) {
    return new SimpleForwardingClientCallListener<>(listener) {
      @Override
      public void onMessage(R message) {
        if (lost.isInstance(message)) {
          call.request(1);
        } else {
          super.onMessage(message);
        }
      }
    };
  }

  @Override
  public void close() {
    opened.forEach(ManagedChannel::shutdownNow);
  }
}
