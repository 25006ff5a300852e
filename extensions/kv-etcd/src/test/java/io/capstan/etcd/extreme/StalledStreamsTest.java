package io.capstan.etcd.extreme;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Thousands of streams whose clients do not read responses that are each small. */
@Tag("slow")
@Tag("extreme")
@Timeout(300)
class StalledStreamsTest {
  private static final int BATCHES = 70;
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  private final List<ManagedChannel> channels = new ArrayList<>();
  private SmallNode node;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    node = new SmallNode(directory);
    node.awaitReady();
    node.createKeyspaces();
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    node.close();
  }

  @ParameterizedTest
  @CsvSource({"15000, 3", "1500, 30", "1, 100"})
  void pipelinesDoNotExhaustMemory(int valueBytes, int rounds) throws IOException {
    node.put("strong", KEY.toStringUtf8(), ByteString.copyFrom(new byte[valueBytes]));
    RequestFrame first = get(1, ByteString.copyFromUtf8("absent"));
    ManagedChannel stalled = connect(node.dataPort);
    List<ClientCall<RequestFrame, ?>> calls = new ArrayList<>();
    for (int batch = 0; batch < BATCHES; batch++) {
      calls.addAll(open(stalled, KeyValueGrpc.getPipelineMethod(), first));
    }
    for (int round = 0; round < rounds; round++) {
      for (var call : calls) {
        call.sendMessage(get(2 + round, KEY));
      }
      // A later stream of the connection is served after those requests have arrived.
      var later = new Responses<ResponseFrame>();
      later.start(stalled, KeyValueGrpc.getPipelineMethod(), first);
      later.first.join();
      node.putSmall();
    }
    assertEquals(List.of(), node.memoryErrors());
  }

  @ParameterizedTest
  @CsvSource({"15000, 3", "1500, 30", "1, 100"})
  void etcdWatchesDoNotExhaustMemory(int valueBytes, int rounds) throws IOException {
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    var watch =
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
            .build();
    ManagedChannel stalled = connect(node.etcdPort);
    for (int batch = 0; batch < BATCHES; batch++) {
      open(stalled, WatchGrpc.getWatchMethod(), watch);
    }
    ManagedChannel healthy = SmallNode.connect(node.etcdPort);
    channels.add(healthy);
    for (int round = 0; round < rounds; round++) {
      var reader = new Responses<WatchResponse>();
      var call = reader.start(healthy, WatchGrpc.getWatchMethod(), watch);
      reader.first.join();
      call.request(1);
      KVGrpc.newBlockingStub(healthy)
          .put(PutRequest.newBuilder().setKey(KEY).setValue(value).build());
      assertEquals("received", reader.second.join());
      call.cancel("done", null);
    }
    assertEquals(List.of(), node.memoryErrors());
  }

  private static RequestFrame get(int id, ByteString key) {
    var frame = RequestFrame.newBuilder().setFormat(1);
    var item = frame.addItemsBuilder().setId(id);
    item.getHeaderBuilder().setKeyspace("strong");
    item.getOperationBuilder().getGetBuilder().setKey(key);
    return frame.build();
  }

  private ManagedChannel connect(int port) {
    ManagedChannel channel = SmallNode.connectWithSmallWindow(port);
    channels.add(channel);
    return channel;
  }

  /** Opens 100 streams, each of which reads only its first response. */
  private static <Q, R> List<ClientCall<Q, R>> open(
      ManagedChannel channel, MethodDescriptor<Q, R> method, Q request) {
    List<Responses<R>> batch = Stream.generate(Responses<R>::new).limit(100).toList();
    var calls = batch.stream().map(each -> each.start(channel, method, request)).toList();
    batch.forEach(each -> each.first.join());
    return calls;
  }

  /** The arrival of a stream's first two responses, or the status with which it ended. */
  private static final class Responses<R> extends ClientCall.Listener<R> {
    final CompletableFuture<String> first = new CompletableFuture<>();
    final CompletableFuture<String> second = new CompletableFuture<>();

    <Q> ClientCall<Q, R> start(ManagedChannel channel, MethodDescriptor<Q, R> method, Q request) {
      ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
      call.start(this, new Metadata());
      call.request(1);
      call.sendMessage(request);
      return call;
    }

    @Override
    public void onMessage(R response) {
      (first.isDone() ? second : first).complete("received");
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      first.complete(status.toString());
      second.complete(status.toString());
    }
  }
}
