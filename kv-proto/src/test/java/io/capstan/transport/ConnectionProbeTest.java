package io.capstan.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Threads;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Calls through a TCP proxy to a server with gRPC's default ping policy, like that of release 1.
 */
@Tag("slow")
@Timeout(60)
final class ConnectionProbeTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final BlockingQueue<StreamObserver<GetClusterResponse>> calls =
      new LinkedBlockingQueue<>();
  private final ChannelFactory channels = new PlaintextChannels(1);
  private final Semaphore connections = new Semaphore(0);
  private final Semaphore packets = new Semaphore(0);
  private volatile CompletableFuture<Boolean> resumed = CompletableFuture.completedFuture(true);
  private volatile boolean firstIsDropped;
  private Server server;
  private ServerSocket proxy;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws IOException {
    var admin =
        new AdminGrpc.AdminImplBase() {
          @Override
          public void getCluster(
              GetClusterRequest request, StreamObserver<GetClusterResponse> call) {
            calls.add(call);
          }
        };
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(LOOPBACK, 0))
            .addService(admin)
            .build()
            .start();
    proxy = new ServerSocket(0, 50, LOOPBACK);
    Threads.start("proxy", this::accept);
    channel = channels.open("127.0.0.1:" + proxy.getLocalPort());
  }

  @AfterEach
  void stop() throws IOException {
    resumed.complete(true);
    channels.close();
    proxy.close();
    server.shutdownNow();
  }

  @Test
  void aDroppedConnectionIsReplacedBeforeTheKeepaliveNotices() throws Exception {
    Future<?> lost = call();
    calls.take();
    firstIsDropped = true;
    var failure = GrpcErrors.fromStatus(assertThrows(ExecutionException.class, lost::get));
    assertEquals(Failure.OUTCOME_UNKNOWN, failure.failure());
    assertTrue(failure.toString().contains("the connection was silent"), failure::toString);
    complete(call());
  }

  @Test
  void aConnectionThatIsDroppedInItsHandshakeIsClosed() {
    firstIsDropped = true;
    assertThrows(ExecutionException.class, call()::get);
  }

  @Test
  void aSlowCallSurvivesMoreProbesThanThePingPolicyAllows() throws Exception {
    complete(call());
    Future<?> slow = call();
    packets.drainPermits();
    packets.acquire(14); // two for each probe
    complete(slow);
  }

  @Test
  void aPausedPeerKeepsItsConnection() throws Exception {
    complete(call());
    resumed = new CompletableFuture<>();
    Future<?> slow = call();
    connections.acquire(4); // the third trial starts after 6 s
    resumed.complete(true);
    complete(slow);
  }

  private Future<?> call() {
    return AdminGrpc.newFutureStub(channel).getCluster(GetClusterRequest.getDefaultInstance());
  }

  private void complete(Future<?> call) throws Exception {
    var responses = calls.take();
    responses.onNext(GetClusterResponse.getDefaultInstance());
    responses.onCompleted();
    call.get();
  }

  private void accept() {
    try {
      for (int number = 0; ; number++) {
        boolean first = number == 0;
        Socket client = proxy.accept();
        Socket node = new Socket(LOOPBACK, server.getPort());
        Threads.start("requests", () -> copy(client, node, first));
        Threads.start("responses", () -> copy(node, client, first));
        connections.release();
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  private void copy(Socket from, Socket to, boolean first) {
    byte[] buffer = new byte[8192];
    try (from;
        to) {
      for (int bytes; (bytes = from.getInputStream().read(buffer)) > 0; ) {
        if (resumed.join() && !(first && firstIsDropped)) {
          to.getOutputStream().write(buffer, 0, bytes);
          packets.release();
        }
      }
    } catch (IOException closed) {
      // One side has closed the connection.
    }
  }
}
