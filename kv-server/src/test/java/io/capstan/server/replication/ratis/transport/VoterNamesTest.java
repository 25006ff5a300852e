package io.capstan.server.replication.ratis.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class VoterNamesTest {
  @Test
  @Timeout(30)
  void aChannelFollowsAVoterThatMoves() throws Exception {
    Server first = server("first");
    Server second = server("second");
    AtomicReference<Optional<String>> now = new AtomicReference<>(Optional.empty());
    VoterAddresses book = new VoterAddresses(peerId -> now.get());
    RaftPeer peer =
        RaftPeer.newBuilder().setId("n1.0a").setAddress("127.0.0.1:" + first.getPort()).build();
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(VoterNames.named(peer, book).getAddress())
            .usePlaintext()
            .build();
    try {
      assertEquals("first", answer(channel));
      now.set(Optional.of("127.0.0.1:" + second.getPort()));
      book.changed();
      String answer = answer(channel);
      while (answer.equals("first")) { // the change is carried out by the channel's own thread
        answer = answer(channel);
      }
      assertEquals("second", answer);
    } finally {
      channel.shutdownNow();
      first.shutdownNow();
      second.shutdownNow();
    }
  }

  /** Refuses every call by its own name. */
  private static Server server(String name) throws java.io.IOException {
    ServerInterceptor refusing =
        new ServerInterceptor() {
          @Override
          public <Q, P> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
            call.close(Status.ABORTED.withDescription(name), headers);
            return new ServerCall.Listener<>() {};
          }
        };
    return NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
        .addService(new RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase() {})
        .intercept(refusing)
        .build()
        .start();
  }

  private static String answer(ManagedChannel channel) {
    try {
      return ClientCalls.blockingUnaryCall(
              channel,
              RaftServerProtocolServiceGrpc.getRequestVoteMethod(),
              CallOptions.DEFAULT,
              RequestVoteRequestProto.getDefaultInstance())
          .toString();
    } catch (StatusRuntimeException refusal) {
      return String.valueOf(refusal.getStatus().getDescription());
    }
  }
}
