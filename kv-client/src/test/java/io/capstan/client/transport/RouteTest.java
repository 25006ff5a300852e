package io.capstan.client.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeTicker;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.transport.NettyChannels;
import io.capstan.transport.Tunnels;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.GetTimeRequest;
import io.capstan.v1.GetTimeResponse;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.ListUsersRequest;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.TunnelFrame;
import io.capstan.v1.TunnelGrpc;
import io.grpc.BindableService;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the route to a member that cannot be verified, beside a seed that refuses tunnels. */
class RouteTest {
  private final NettyChannels channels = new NettyChannels(1, InsecureChannelCredentials.create());
  private final List<Server> servers = new ArrayList<>();
  private final CountDownLatch twoTunnels = new CountDownLatch(2);
  private final CountDownLatch oneTunnel = new CountDownLatch(1);
  private final List<ServerSocket> silentPorts = new ArrayList<>();
  private final String seed;
  private Routes routes;

  RouteTest() throws IOException {
    seed = serve(new RefusingSeed());
    routes = routes(List.of(seed), Timers.pooled());
  }

  private Routes routes(List<String> seeds, Timers timers) {
    return new Routes(
        new Connector(seeds, channels, Tunnels.of(channels).orElseThrow()),
        new Nodes.Fallback(seeds, false, notice -> {}, () -> {}, Ticker.system(), timers),
        address -> {});
  }

  @AfterEach
  void close() throws IOException {
    routes.close();
    channels.close();
    servers.forEach(Server::shutdownNow);
    for (ServerSocket port : silentPorts) {
      port.close();
    }
  }

  @Test
  void theHeadStartEndsWhenAnotherRouteFallsBack() throws Exception {
    routes = routes(List.of(seed), (delay, task) -> () -> {});
    Route route = routes.to(serve(new SilentNode()));
    Futures.ignoreFailure(AdminCalls.cluster(route, Duration.ofMinutes(1)));
    routes.serial.execute(() -> routes.setRelayed(seed, true));
    assertTrue(oneTunnel.await(20, TimeUnit.SECONDS));
  }

  @Test
  void aTunnelIsTriedWhileADirectChannelReconnectsInSilence() throws Exception {
    String member = silentPort();
    routes = routes(List.of(seed, member), Timers.pooled());
    routes.to(member).useSeedChannel();
    Futures.ignoreFailure(AdminCalls.cluster(routes.to(member), Duration.ofMinutes(1)));
    assertTrue(oneTunnel.await(14, TimeUnit.SECONDS));
  }

  @Test
  void silentSeedsDoNotHoldUpOneThatResponds() throws Exception {
    List<String> seeds = new ArrayList<>();
    while (seeds.size() < 10) {
      seeds.add(silentPort());
    }
    seeds.add(seed);
    routes = routes(seeds, (delay, task) -> Timers.pooled().schedule(delay.dividedBy(20), task));
    Futures.ignoreFailure(AdminCalls.cluster(routes.to(silentPort()), Duration.ofMinutes(1)));
    assertTrue(oneTunnel.await(20, TimeUnit.SECONDS));
  }

  @Test
  void aFailedIdleCheckEndsTheCallThatWaitsForIt() throws Exception {
    FakeTicker ticker = new FakeTicker();
    Channel channel = channels.open(serve(new UnformedNode(), new SilentPipeline()));
    var call =
        new IdleCheck(ticker)
            .interceptCall(KeyValueGrpc.getPipelineMethod(), CallOptions.DEFAULT, channel);
    ticker.advance(Duration.ofSeconds(1));
    CompletableFuture<Status> end = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onReady() {
            if (call.isReady()) {
              end.completeExceptionally(new AssertionError("ready without a check"));
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    Status status = end.get(20, TimeUnit.SECONDS);
    call.halfClose();
    assertEquals(Failure.OUTCOME_UNKNOWN, GrpcErrors.fromStatus(status.asException()).failure());
  }

  @Test
  void aFailedTunnelIsRetriedWhileACallWaitsForASilentAddress() throws Exception {
    Route route = routes.to(serve(new SilentNode()));
    Futures.ignoreFailure(AdminCalls.cluster(route, Duration.ofMinutes(1)));
    assertTrue(twoTunnels.await(25, TimeUnit.SECONDS));
  }

  @Test
  void anUnformedNodeReceivesOnlyStatusRequests() throws IOException {
    var stub = AdminGrpc.newStub(routes.to(serve(new UnformedNode())));
    var status =
        UnaryAnswer.call(
            stub, AdminGrpc.AdminStub::getNodeStatus, GetNodeStatusRequest.getDefaultInstance());
    assertEquals("joining", status.join().getNotReadyBecause());
    var users =
        UnaryAnswer.call(
            stub, AdminGrpc.AdminStub::listUsers, ListUsersRequest.getDefaultInstance());
    assertEquals(
        Failure.UNAVAILABLE,
        CapstanException.from(assertThrows(CompletionException.class, users::join)).failure());
  }

  @Test
  void aWaitingCallIsNotCanceledWithTheCallerThatFindsItsChannel() throws Exception {
    Channel channel = channels.open(serve(new UnformedNode()));
    CompletableFuture<Channel> found = new CompletableFuture<>();
    var status =
        ClientCalls.futureUnaryCall(
            new DeferredCall<>(AdminGrpc.getGetNodeStatusMethod(), CallOptions.DEFAULT, found),
            GetNodeStatusRequest.getDefaultInstance());
    Context.CancellableContext other = Context.ROOT.withCancellation();
    other.close();
    other.run(() -> found.complete(channel));
    assertEquals("joining", status.get().getNotReadyBecause());
  }

  private String silentPort() throws IOException {
    ServerSocket port = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    silentPorts.add(port);
    return "127.0.0.1:" + port.getLocalPort();
  }

  private String serve(BindableService... services) throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addServices(Stream.of(services).map(BindableService::bindService).toList())
            .build();
    servers.add(server.start());
    return "127.0.0.1:" + server.getPort();
  }

  private static void refuse(StreamObserver<?> response, String message) {
    response.onError(
        GrpcErrors.toStatus(CapstanException.of(Failure.UNAVAILABLE, message).error()));
  }

  private final class RefusingSeed extends TunnelGrpc.TunnelImplBase {
    @Override
    public StreamObserver<TunnelFrame> connect(StreamObserver<TunnelFrame> responses) {
      oneTunnel.countDown();
      twoTunnels.countDown();
      refuse(responses, "no connection within 2 s");
      return new UnaryAnswer<>();
    }
  }

  private static final class SilentNode extends AdminGrpc.AdminImplBase {
    @Override
    public void getCluster(GetClusterRequest request, StreamObserver<GetClusterResponse> view) {}
  }

  private static final class SilentPipeline extends KeyValueGrpc.KeyValueImplBase {
    @Override
    public StreamObserver<RequestFrame> pipeline(StreamObserver<ResponseFrame> responses) {
      return new UnaryAnswer<>();
    }
  }

  private static final class UnformedNode extends AdminGrpc.AdminImplBase {
    @Override
    public void getTime(GetTimeRequest request, StreamObserver<GetTimeResponse> time) {
      refuse(time, "try again");
    }

    @Override
    public void getCluster(GetClusterRequest request, StreamObserver<GetClusterResponse> view) {
      refuse(view, "this node has not formed or joined a cluster yet; try again");
    }

    @Override
    public void getNodeStatus(
        GetNodeStatusRequest request, StreamObserver<GetNodeStatusResponse> status) {
      status.onNext(GetNodeStatusResponse.newBuilder().setNotReadyBecause("joining").build());
      status.onCompleted();
    }
  }
}
