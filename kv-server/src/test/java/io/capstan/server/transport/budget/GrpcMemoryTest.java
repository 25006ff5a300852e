package io.capstan.server.transport.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.server.config.HostPort;
import io.capstan.server.testing.Await;
import io.capstan.server.transport.NettyServers;
import io.capstan.server.transport.RunningServer;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.BatchGetRequest;
import io.capstan.v1.Get;
import io.capstan.v1.GetRequest;
import io.capstan.v1.GetResponse;
import io.capstan.v1.GetResult;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import io.capstan.v1.PutResponse;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.ScanRequest;
import io.capstan.v1.ScanResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The budget on a real port, with pools of the minimum size and a clock that the test advances. */
@Timeout(120)
class GrpcMemoryTest {
  private static final ByteString VALUE = ByteString.copyFrom(new byte[1 << 20]);
  private static final PutRequest LARGE_PUT =
      PutRequest.newBuilder().setPut(Put.newBuilder().setValue(VALUE)).build();

  private final AtomicLong nanos = new AtomicLong();
  private final GrpcMemory memory = new GrpcMemory(64 << 20, 64 << 20, nanos::get);
  private final AtomicInteger largePuts = new AtomicInteger();
  private final AtomicInteger gets = new AtomicInteger();
  private final CompletableFuture<Void> stored = new CompletableFuture<>();
  private final RunningServer server =
      new NettyServers(
              InsecureServerCredentials.create(), 1, List.of(), List.of(), connection -> {}, memory)
          .start(new HostPort("127.0.0.1", 0), List.of(new Service()));
  private final PlaintextChannels channels = new PlaintextChannels(1);
  private final ManagedChannel channel = channels.open("127.0.0.1:" + server.port());
  private final List<Socket> sockets = new ArrayList<>();

  private final class Service extends KeyValueGrpc.KeyValueImplBase {
    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> answer) {
      Runnable respond =
          () -> {
            answer.onNext(PutResponse.getDefaultInstance());
            answer.onCompleted();
          };
      if (request.hasPut()) {
        largePuts.incrementAndGet();
        var unused = stored.thenRun(respond);
      } else {
        respond.run();
      }
    }

    @Override
    public void get(GetRequest request, StreamObserver<GetResponse> answer) {
      answer.onNext(
          GetResponse.newBuilder().setResult(GetResult.newBuilder().setValue(VALUE)).build());
      answer.onCompleted();
      gets.incrementAndGet();
    }

    @Override
    public void scan(ScanRequest request, StreamObserver<ScanResponse> answer) {
      String message = "no keyspace '" + request.getHeader().getKeyspace() + "'; create it";
      answer.onError(
          GrpcErrors.toStatus(CapstanException.of(Failure.KEYSPACE_UNKNOWN, message).error()));
    }

    /** Never requests a frame. */
    @Override
    public StreamObserver<RequestFrame> pipeline(StreamObserver<ResponseFrame> answers) {
      ((ServerCallStreamObserver<ResponseFrame>) answers).disableAutoRequest();
      return new StreamObserver<>() {
        @Override
        public void onNext(RequestFrame frame) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  @AfterEach
  void allMemoryIsReleased() throws IOException {
    channels.close();
    for (Socket socket : sockets) {
      socket.close();
    }
    try (server) {
      Await.until("the pools are empty", () -> memory.usedBytes() == 0);
    }
  }

  @Test
  void aBurstOfLargePutsIsServedOrRefusedWhileSmallOnesPass() {
    var calls =
        Stream.generate(() -> call(KeyValueGrpc.getPutMethod(), LARGE_PUT)).limit(40).toList();
    Await.until(
        "all have arrived",
        () -> largePuts.get() + calls.stream().filter(CompletableFuture::isDone).count() == 40);

    assertEquals(
        "OK", Await.result(call(KeyValueGrpc.getPutMethod(), PutRequest.getDefaultInstance())));
    stored.complete(null);
    List<String> outcomes = calls.stream().map(Await::result).toList();
    assertEquals(Set.of("OK", "OVERLOADED"), Set.copyOf(outcomes));
    assertEquals(largePuts.get(), Collections.frequency(outcomes, "OK"));
  }

  @Test
  void oneConnectionCannotTakeAllMemory() throws IOException {
    stored.complete(null);
    stall("Put", 40, VALUE.size());
    Await.until("the uploads are admitted", () -> memory.requests.used() > 16 << 20);

    assertEquals("OK", Await.result(call(KeyValueGrpc.getPutMethod(), LARGE_PUT)));
  }

  @Test
  void stalledUploadsLoseTheirMemoryToOthers() throws IOException {
    stored.complete(null);
    for (int i = 0; i < 4; i++) {
      stall("Put", 20, VALUE.size());
    }
    Await.until("the pool is full", () -> memory.requests.used() > 22 << 20);

    refusedUntilTheStallTimeout(KeyValueGrpc.getPutMethod(), LARGE_PUT);
  }

  @Test
  void unreadResponsesAreLimitedAndLoseTheirMemoryToOthers() throws IOException {
    for (int i = 0; i < 4; i++) {
      stall("Get", 20, 0);
    }
    Await.until("all gets are answered", () -> gets.get() == 80);
    assertTrue(memory.responses.used() < 24 << 20);

    refusedUntilTheStallTimeout(KeyValueGrpc.getGetMethod(), GetRequest.getDefaultInstance());
  }

  @Test
  void stalledCallsLoseTheirMemoryToOtherFrontEnds() throws IOException {
    stall("Get", 8, 0);
    Await.until("all gets are answered", () -> gets.get() == 8);
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(6));

    assertFalse(HeapCeiling.hasRoom(Runtime.getRuntime().maxMemory()));

    Await.until("the responses are discarded", () -> memory.responses.used() == 0);
    assertEquals(1, memory.connectionCount(), "connections that the keepalive has not closed");
  }

  private <Q> void refusedUntilTheStallTimeout(MethodDescriptor<Q, ?> method, Q request) {
    assertEquals("OVERLOADED", Await.result(call(method, request)));
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(6));
    Await.until("a retry succeeds", () -> Await.result(call(method, request)).equals("OK"));
    assertEquals(
        sockets.size() + 1,
        memory.connectionCount(),
        "connections that the keepalive has not closed");
  }

  @Test
  void bytesThatAStreamHasNotRequestedAreLimited() {
    var frame = RequestFrame.newBuilder();
    frame.addItemsBuilder().getOperationBuilder().setPut(LARGE_PUT.getPut());
    var calls =
        Stream.generate(() -> call(KeyValueGrpc.getPipelineMethod(), frame.build()))
            .limit(30)
            .toArray(CompletableFuture<?>[]::new);

    assertEquals("OVERLOADED", Await.result(CompletableFuture.anyOf(calls)));
  }

  @Test
  void tooManyElementsAreRefusedBeforeParsingEvenIfCompressed() {
    var request = BatchGetRequest.newBuilder();
    request.getBatchGetBuilder().addAllKeys(Collections.nCopies(500_000, ByteString.EMPTY));
    var stub = KeyValueGrpc.newBlockingStub(channel);

    for (var each : List.of(stub, stub.withCompression("gzip"))) {
      var refusal =
          assertThrows(StatusRuntimeException.class, () -> each.batchGet(request.build()));
      assertEquals(Failure.LIMIT_EXCEEDED, GrpcErrors.fromStatus(refusal).failure());
    }
    assertEquals(
        VALUE,
        stub.withCompression("gzip")
            .get(GetRequest.newBuilder().setGet(Get.newBuilder().setKey(VALUE)).build())
            .getResult()
            .getValue());
  }

  @Test
  void anErrorThatQuotesALongNameReachesTheClient() {
    var request = ScanRequest.newBuilder();
    request.getHeaderBuilder().setKeyspace("€".repeat(2000));
    assertEquals(
        "KEYSPACE_UNKNOWN", Await.result(call(KeyValueGrpc.getScanMethod(), request.build())));

    request.getHeaderBuilder().setKeyspace("k".repeat(100_000));
    assertEquals(
        "LIMIT_EXCEEDED", Await.result(call(KeyValueGrpc.getScanMethod(), request.build())));
  }

  /** Sends one message, and returns "OK" or the name of the failure. */
  private <Q, R> CompletableFuture<String> call(MethodDescriptor<Q, R> method, Q request) {
    var outcome = new CompletableFuture<String>();
    ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            outcome.complete(
                status.isOk()
                    ? "OK"
                    : GrpcErrors.fromStatus(status.asException(trailers)).failure().name());
          }
        },
        new Metadata());
    call.request(2);
    call.sendMessage(request);
    call.halfClose();
    return outcome;
  }

  /** Opens a connection that sends only the length of each request, and reads nothing. */
  private void stall(String method, int calls, int requestBytes) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    sockets.add(socket);
    // One write, or Nagle's algorithm could delay some calls until after the clock has advanced.
    var out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
    out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    frame(out, /* type= */ 4, /* flags= */ 0, /* stream= */ 0, new byte[0]);
    String headers =
        header(":method", "POST")
            + header(":scheme", "http")
            + header(":path", "/capstan.v1.KeyValue/" + method)
            + header("content-type", "application/grpc")
            + header("te", "trailers");
    for (int stream = 1; stream < 2 * calls; stream += 2) {
      frame(
          out, /* type= */ 1, /* flags= */ 4, stream, headers.getBytes(StandardCharsets.US_ASCII));
      frame(
          out,
          /* type= */ 0,
          requestBytes == 0 ? 1 : 0,
          stream,
          ByteBuffer.allocate(5).putInt(1, requestBytes).array());
    }
    out.flush();
  }

  /** Encodes an HPACK literal. */
  private static String header(String name, String value) {
    return "\0" + (char) name.length() + name + (char) value.length() + value;
  }

  private static void frame(DataOutputStream out, int type, int flags, int stream, byte[] payload)
      throws IOException {
    out.write(
        ByteBuffer.allocate(9 + payload.length)
            .putInt(payload.length << 8 | type)
            .put((byte) flags)
            .putInt(stream)
            .put(payload)
            .array());
  }
}
