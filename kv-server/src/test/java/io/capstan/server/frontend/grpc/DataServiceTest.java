package io.capstan.server.frontend.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.protocol.Feature;
import io.capstan.ring.Shards;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.coordinator.gateway.Gateways;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.security.Access;
import io.capstan.server.testing.Await;
import io.capstan.server.transport.NettyServers;
import io.capstan.server.transport.RunningServer;
import io.capstan.server.transport.budget.GrpcMemory;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.Error;
import io.capstan.v1.Get;
import io.capstan.v1.GetRequest;
import io.capstan.v1.GetResponse;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPutResults;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanRequest;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** The data service through gRPC, in front of a coordinator over a fake log. */
@Timeout(60)
class DataServiceTest {
  private static final int UNANSWERED_MAX = 64;
  private static final int FRAME_ITEMS = 16;
  private static final OperationHeader HEADER =
      OperationHeader.newBuilder().setKeyspace("strong").build();

  private final OneNode node = new OneNode();
  private final ExecutorService workers = Threads.fixed("test-worker", 2);
  private final String name = InProcessServerBuilder.generateName();
  private final KeyValueService service = service();
  private final Server server =
      InProcessServerBuilder.forName(name).directExecutor().addService(service).build();
  private final ManagedChannel channel = InProcessChannelBuilder.forName(name).build();

  private final List<Runnable> cleanups = new ArrayList<>();

  /** The simulated time that each request has waited for a worker. */
  private volatile long waitedNanos;

  private volatile boolean saturated;

  /** The number of upcoming clock reads that throw. */
  private final AtomicInteger clockFailures = new AtomicInteger();

  private long nanos() {
    if (clockFailures.getAndDecrement() > 0) {
      throw new IllegalStateException("scripted");
    }
    return System.nanoTime() - waitedNanos;
  }

  private KeyValueService service() {
    ServerConfig config =
        ServerConfig.ofFlags(
            List.of("--node-id=n1", "--cluster-id=demo", "--initial-nodes=n1=h:1"));
    var operations =
        new CheckedOperations(
            node.coordinator, new Access(new MembershipView(), InstantSource.system()));
    Ticker ticker = this::nanos;
    return new KeyValueService(
        node.coordinator,
        operations,
        Gateways.isolated(node::state, operations, workers, ticker),
        new Metrics().newClientMeters(keyspace -> true),
        workers,
        ticker,
        config.timeouts(),
        UNANSWERED_MAX,
        () -> saturated,
        own -> own);
  }

  @BeforeEach
  void start() throws IOException {
    server.start();
    node.row("k", "v".getBytes(UTF_8));
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
    cleanups.forEach(Runnable::run);
    workers.shutdownNow();
  }

  /** The client side of a pipeline, with manual flow control. */
  private static final class Client extends ClientCall.Listener<ResponseFrame> {
    final Queue<ResponseFrame> frames = new ConcurrentLinkedQueue<>();
    final CompletableFuture<Status> closed = new CompletableFuture<>();
    final CompletableFuture<Metadata> trailers = new CompletableFuture<>();

    @Override
    public void onMessage(ResponseFrame frame) {
      frames.add(frame);
    }

    @Override
    public void onClose(Status status, Metadata with) {
      trailers.complete(with);
      closed.complete(status);
    }

    List<Long> answered() {
      return frames.stream()
          .map(ResponseFrame::getItemsList)
          .flatMap(Collection::stream)
          .flatMap(Client::idsOf)
          .sorted()
          .toList();
    }

    private static Stream<Long> idsOf(ResponseFrame.Item item) {
      if (item.hasPuts()) {
        return item.getPuts().getIdsList().stream();
      }
      return item.hasGets() ? item.getGets().getIdsList().stream() : Stream.of(item.getId());
    }
  }

  @Test
  void aUnaryCallIsAnswered() {
    assertEquals(ByteString.copyFromUtf8("v"), get("k").getResult().getValue());
  }

  @Test
  void scansOfBothOrdersAreAnswered() {
    var request =
        ScanRequest.newBuilder().setHeader(HEADER).setScan(Scan.newBuilder().setShard(shardOfK()));
    var stub = KeyValueGrpc.newBlockingStub(channel);
    assertEquals(1, stub.scan(request.build()).getResult().getRowsCount());
    assertEquals(1, stub.reverseScan(request.build()).getResult().getRowsCount());
  }

  private static int shardOfK() {
    return Shards.shardOf("k".getBytes(UTF_8), 2);
  }

  @Test
  void aRefusedUnaryCallCarriesTheWholeError() {
    var refused = assertThrows(StatusRuntimeException.class, () -> get(""));
    assertEquals(Status.Code.INVALID_ARGUMENT, refused.getStatus().getCode());
    Metadata trailers = refused.getTrailers();
    assertNotNull(trailers);
    assertTrue(trailers.containsKey(GrpcErrors.ERROR_KEY));
    CapstanException error = GrpcErrors.fromStatus(refused);
    assertEquals(Failure.INVALID_ARGUMENT, error.failure());
    assertTrue(error.error().getMessage().contains("the key is empty"));
  }

  @Test
  void everyOperationOfAPipelineIsAnsweredUnderItsId() {
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.request(100);
    call.sendMessage(frame(0).build());
    call.sendMessage(frame(FRAME_ITEMS).build());
    call.halfClose();
    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(ids(2 * FRAME_ITEMS), client.answered());
    assertTrue(client.frames.stream().allMatch(frame -> frame.getFormat() == 1));
    assertTrue(client.frames.stream().allMatch(frame -> frame.getEpoch() == 1));
  }

  /** Returns a frame of packed gets with consecutive ids. */
  private static RequestFrame packed(int firstId, String... keys) {
    var frame = RequestFrame.newBuilder().setFormat(1);
    var gets =
        frame.addItemsBuilder().setHeader(HEADER.toBuilder().setShard(shardOfK())).getGetsBuilder();
    for (int i = 0; i < keys.length; i++) {
      gets.addIds(firstId + i).addKeys(ByteString.copyFromUtf8(keys[i]));
    }
    return frame.build();
  }

  private Client served(RequestFrame... frames) {
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.request(1_000);
    List.of(frames).forEach(call::sendMessage);
    call.halfClose();
    Await.result(client.closed);
    return client;
  }

  @Test
  void packedGetsShareOneItemAndOneReadPoint() {
    ResponseFrame frame = served(packed(0, "k", "k", "k")).frames.remove();

    assertTrue(frame.getAcceptsPackedGets());
    assertEquals(ids(3), frame.getItems(0).getGets().getIdsList());
    assertEquals("v", frame.getItems(0).getGets().getResults(2).getValue().toStringUtf8());
    assertEquals(1, asked());
  }

  @Test
  void everyPackedGetIsAnsweredOnceEvenIfItIsDeferredOrInvalid() {
    node.row("k", new byte[200 << 10]);

    Client client = served(packed(0, "k", "k", "k", "k"), packed(4, "k", ""));

    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(ids(6), client.answered());
    assertEquals(List.of(5L), failed(client));
  }

  @Test
  void packedGetsWithoutAnIdForEachKeyEndThePipeline() {
    RequestFrame.Builder frame = packed(0, "k").toBuilder();
    frame.getItemsBuilder(0).getGetsBuilder().addIds(1);

    Status status = Await.result(served(frame.build()).closed);

    assertTrue(
        String.valueOf(status.getDescription()).contains("one id per key"), status::toString);
  }

  @Test
  void aMixedPackIsAnsweredInPartsWhileOneSessionWaits() {
    CompletableFuture<Void> caughtUp = node.shard.delayFloor(99);
    ByteString ahead =
        node.state().sessionAt(node.state().shard(shardOfK()).getLineage(), 99, List.of());
    RequestFrame.Builder frame = packed(0, "k", "k", "k", "k").toBuilder();
    frame.getItemsBuilder(0).getHeaderBuilder().clearShard().setLevel(Level.LEVEL_SESSION);
    frame
        .getItemsBuilder(0)
        .getGetsBuilder()
        .addAllSessions(List.of(ahead, ByteString.EMPTY, ahead.substring(1), ByteString.EMPTY))
        .addAllShards(List.of(shardOfK(), shardOfK(), shardOfK(), 1 - shardOfK()));
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.request(100);

    call.sendMessage(frame.build());
    call.halfClose();

    Await.until("the other gets are answered", () -> client.answered().equals(List.of(1L, 2L, 3L)));
    caughtUp.complete(null);
    Await.result(client.closed);
    assertEquals(ids(4), client.answered());
    assertEquals(List.of(2L, 3L), failed(client));
  }

  @Test
  void incompleteListsOfSessionsOrShardsEndThePipeline() {
    for (var list :
        List.of(
            PackedGets.newBuilder().addShards(0),
            PackedGets.newBuilder().addSessions(ByteString.EMPTY))) {
      RequestFrame.Builder frame = packed(0, "k", "k").toBuilder();
      frame.getItemsBuilder(0).mergeGets(list.build());

      assertEquals(
          Status.Code.INVALID_ARGUMENT, Await.result(served(frame.build()).closed).getCode());
    }
  }

  @Test
  void aCachedRowIsServedWithoutAWorker() {
    get("k");
    workers.shutdownNow();
    node.readers = workers;
    Client client = new Client();
    var call = overNetty().newCall(KeyValueGrpc.getPipelineMethod(), CallOptions.DEFAULT);
    call.start(client, new Metadata());
    call.request(1);

    call.sendMessage(packed(0, "k"));
    call.halfClose();

    Await.result(client.closed);
    assertEquals(1, client.frames.remove().getItems(0).getGets().getResultsCount());
  }

  private static RequestFrame strongPuts(long... sequences) {
    var frame = RequestFrame.newBuilder().setFormat(1);
    var item = frame.addItemsBuilder().setHeader(HEADER);
    item.getHeaderBuilder()
        .setShard(shardOfK())
        .getRequestIdBuilder()
        .setSession(5)
        .setFirstIncomplete(1);
    for (int i = 0; i < sequences.length; i++) {
      item.getPutsBuilder()
          .addIds(i)
          .addKeys(ByteString.copyFromUtf8("k"))
          .addValues(ByteString.EMPTY)
          .addSequences(sequences[i]);
    }
    return frame.build();
  }

  @Test
  void strongPutsShareOneCommandAndKeepTheirOwnOutcomes() {
    ByteString version = ByteString.copyFromUtf8("version");
    var outcome = WriteOutcome.newBuilder().setApplied(true);
    outcome.addPartsBuilder().setErrorValue(Failure.KEYSPACE_GONE.number());
    outcome.addPartsBuilder().setApplied(true).setVersion(version);
    outcome.addPartsBuilder().setConflict(true);
    node.shard.answering(outcome.build());
    node.metadata = node.metadata.toBuilder().setFormat(Feature.LATEST_FORMAT).build();

    Client client = served(strongPuts(3, 9, 4));

    assertEquals(ids(3), client.answered());
    assertEquals(List.of(0L), failed(client));
    assertEquals(
        PackedPutResults.newBuilder().addIds(1).addVersions(version).build(),
        client.frames.remove().getItems(0).getPuts());
    assertEquals(2, node.shard.written.size());
    assertEquals(4, node.shard.written.get(1).getSequence()); // the locked put, on its own
  }

  @Test
  void aFullDiskRefusesEachPackedStrongPut() {
    node.metadata = node.metadata.toBuilder().setFormat(Feature.LATEST_FORMAT).build();
    node.fillDisk();

    assertEquals(ids(2), failed(served(strongPuts(1, 2))));
    assertEquals(List.of(), node.shard.written);
  }

  /** Returns a frame of packed puts with consecutive ids and decreasing stamps. */
  private static RequestFrame.Builder packedPuts(String... keys) {
    var frame = RequestFrame.newBuilder().setFormat(1);
    var item = frame.addItemsBuilder();
    item.getHeaderBuilder().setKeyspace("eventual");
    for (int i = 0; i < keys.length; i++) {
      Stamp stamp = new Stamp(HybridTime.ofMillis(OneNode.START_MILLIS - i), 1, 2, 3);
      item.getPutsBuilder()
          .addIds(i)
          .addKeys(ByteString.copyFromUtf8(keys[i]))
          .addValues(ByteString.EMPTY)
          .addStamps(ByteString.copyFrom(stamp.toBytes()));
    }
    return frame;
  }

  @Test
  void packedPutsShareOneItem() {
    Client client = served(packedPuts("a", "b", "a").build());

    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    ResponseFrame frame = client.frames.remove();
    assertTrue(frame.getAcceptsPackedPuts());
    assertEquals(ids(3), frame.getItems(0).getPuts().getIdsList());
    assertEquals(List.of(2), frame.getItems(0).getPuts().getSupersededList());
  }

  @Test
  void anInvalidPackedPutFailsAlone() {
    Client client = served(packedPuts("a", "", "c").build());

    assertEquals(ids(3), client.answered());
    assertEquals(List.of(1L), failed(client));
  }

  @Test
  void packedPutsThatAReplicaMayHaveStoredAreUnknownAndAnsweredOnce() {
    node.failPeer();

    Client client = served(packedPuts("a", "b").build());

    assertEquals(ids(2), client.answered());
    assertEquals(ids(2), failed(client));
    ResponseFrame.Item first = client.frames.remove().getItems(0);
    assertEquals(Failure.OUTCOME_UNKNOWN, Failure.of(first.getOutcome().getError().getCode()));
  }

  private static List<Long> failed(Client client) {
    return client.frames.stream()
        .flatMap(frame -> frame.getItemsList().stream())
        .filter(item -> item.getOutcome().hasError())
        .map(ResponseFrame.Item::getId)
        .sorted()
        .toList();
  }

  @Test
  void packedPutsWithoutAStampForEachKeyEndThePipeline() {
    RequestFrame.Builder frame = packedPuts("a", "b");
    frame.getItemsBuilder(0).getPutsBuilder().setStamps(1, ByteString.EMPTY);

    Status status = Await.result(served(frame.build()).closed);

    assertTrue(
        String.valueOf(status.getDescription()).contains("one stamp per key"), status::toString);
  }

  @Test
  void aHalfClosedPipelineEndsOnlyAfterItsLastAnswer() {
    CompletableFuture<Void> gate = new CompletableFuture<>();
    node.shard.readsWaitFor(gate);
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.request(100);
    call.sendMessage(frame(0).build());
    call.halfClose();
    Await.until("all reads wait", () -> asked() == FRAME_ITEMS);
    assertTrue(!client.closed.isDone());
    gate.complete(null);
    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(ids(FRAME_ITEMS), client.answered());
  }

  @Test
  void aRefusedOperationDoesNotEndThePipeline() {
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.request(100);
    RequestFrame.Builder frame = frame(0);
    frame.getItemsBuilder(3).getOperationBuilder().getGetBuilder().clearKey();
    frame.getItemsBuilder(4).clearOperation();
    call.sendMessage(frame.build());
    call.halfClose();
    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(ids(FRAME_ITEMS), client.answered());
  }

  @Test
  void aRefusedWriteIsNotAppliedWhenItsFrameIsDuplicated() {
    RequestFrame.Builder put = RequestFrame.newBuilder().setFormat(1).setNumber(1);
    put.addItemsBuilder()
        .setHeader(HEADER)
        .getOperationBuilder()
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8("k"));
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.request(100);
    node.fillDisk();
    call.sendMessage(put.build());
    Await.until("the put is answered", () -> !client.frames.isEmpty());
    Error refusal = client.frames.element().getItems(0).getOutcome().getError();
    assertEquals(Failure.DISK_FULL, Failure.of(refusal.getCode()));

    node.emptyDisk();
    call.sendMessage(put.build());
    call.sendMessage(frame(1).setNumber(2).build());
    call.halfClose();

    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(List.of(), node.shard.written);
    assertEquals(ids(1 + FRAME_ITEMS), client.answered());
  }

  @Test
  void latencyIncludesTheWaitForAWorker() {
    waitedNanos = TimeUnit.SECONDS.toNanos(10);
    get("k");
    assertTrue(latencySeconds() >= 10, node::scrape);

    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.request(100);
    call.sendMessage(frame(0).build());
    call.halfClose();
    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertTrue(latencySeconds() >= 10 * (1 + FRAME_ITEMS), node::scrape);
  }

  /** Returns the total latency of all requests. */
  private double latencySeconds() {
    return node.scrape()
        .lines()
        .filter(line -> line.startsWith("capstan_request_duration_seconds_sum"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  @Test
  void aFrameOfAnotherFormatEndsThePipelineWithAnError() {
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.request(1);
    call.sendMessage(frame(0).setFormat(9).build());
    Status status = Await.result(client.closed);
    CapstanException error =
        GrpcErrors.fromStatus(status.asRuntimeException(Await.result(client.trailers)));
    assertEquals(Failure.MALFORMED_FRAME, error.failure());
    assertTrue(error.error().getMessage().contains("format 9; this node reads format 1"));
  }

  @Test
  void anUnparsableFrameEndsOnlyItsPipeline() {
    MethodDescriptor<byte[], ResponseFrame> raw =
        KeyValueGrpc.getPipelineMethod().toBuilder(
                new Raw(), KeyValueGrpc.getPipelineMethod().getResponseMarshaller())
            .build();
    Client client = new Client();
    ClientCall<byte[], ResponseFrame> call = overNetty().newCall(raw, CallOptions.DEFAULT);
    call.start(client, new Metadata());
    call.request(1);
    call.sendMessage(new byte[] {(byte) 0xFF, (byte) 0xFF, 0x01, 0x02});
    Status status = Await.result(client.closed);
    CapstanException error =
        GrpcErrors.fromStatus(status.asRuntimeException(Await.result(client.trailers)));
    assertEquals(Failure.MALFORMED_FRAME, error.failure());
    assertTrue(error.error().getMessage().contains("capstan.v1.KeyValue/Pipeline"));
    assertEquals(ByteString.copyFromUtf8("v"), get("k").getResult().getValue());
  }

  @Test
  void shutdownEndsAPipelineAfterItsInFlightOperations() {
    CompletableFuture<Void> gate = new CompletableFuture<>();
    node.shard.readsWaitFor(gate);
    Client busy = new Client();
    Client idle = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(busy);
    call.request(100);
    call.sendMessage(frame(0).build());
    open(idle).request(100);
    Await.until("all reads wait", () -> asked() == FRAME_ITEMS);
    service.endPipelines();
    assertEquals(Status.Code.UNAVAILABLE, Await.result(idle.closed).getCode());
    assertTrue(!busy.closed.isDone());
    gate.complete(null);
    assertEquals(Status.Code.UNAVAILABLE, Await.result(busy.closed).getCode());
    assertEquals(ids(FRAME_ITEMS), busy.answered());
    Client late = new Client();
    open(late).request(100);
    assertEquals(Status.Code.UNAVAILABLE, Await.result(late.closed).getCode());
  }

  @Test
  void readsThatShareAReadPointCannotOverfillTheBacklog() {
    node.row("k", new byte[1 << 20]);
    CompletableFuture<Void> gate = new CompletableFuture<>();
    node.shard.readsWaitFor(gate);
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    for (int i = 0; i < UNANSWERED_MAX / FRAME_ITEMS; i++) {
      call.sendMessage(frame(i * FRAME_ITEMS).build());
    }
    call.halfClose();
    Await.until("all reads wait", () -> asked() == UNANSWERED_MAX);

    gate.complete(null);
    awaitQueuedWork();

    call.request(UNANSWERED_MAX);
    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(ids(UNANSWERED_MAX), client.answered());
    long bytes = client.frames.stream().mapToLong(ResponseFrame::getSerializedSize).sum();
    assertTrue(bytes < 2L * ResponseBacklog.ANSWER_BYTES_MAX, bytes + " bytes were queued");
  }

  @Test
  void readsAreRefusedWhileTheResponseBacklogIsFull() {
    node.row("k", new byte[1 << 20]);
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    for (int i = 0; i < UNANSWERED_MAX / FRAME_ITEMS; i++) {
      call.sendMessage(frame(i * FRAME_ITEMS).build());
    }
    call.halfClose();
    Await.until("the bound is reached", () -> asked() >= ResponseBacklog.ANSWER_BYTES_MAX >> 20);
    for (int frame = 0; frame <= UNANSWERED_MAX / FRAME_ITEMS; frame++) {
      awaitQueuedWork(); // handling one frame can queue the next
    }
    call.request(UNANSWERED_MAX);
    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(ids(UNANSWERED_MAX), client.answered());
    var failures =
        client.frames.stream()
            .flatMap(frame -> frame.getItemsList().stream())
            .filter(item -> item.getOutcome().hasError())
            .map(item -> Failure.of(item.getOutcome().getError().getCode()))
            .toList();
    assertTrue(failures.size() > UNANSWERED_MAX / 4, () -> failures.size() + " were refused");
    assertEquals(Set.of(Failure.OVERLOADED), Set.copyOf(failures));
  }

  @Test
  void aVeryLargeFrameIsServedInSubframes() {
    int operations = 3 * Subframes.OPERATIONS_MAX;
    var frame = RequestFrame.newBuilder().setFormat(1);
    frame
        .addItemsBuilder()
        .setHeader(HEADER)
        .getGetsBuilder()
        .addAllIds(ids(operations))
        .addAllKeys(Collections.nCopies(operations, ByteString.copyFromUtf8("k")));
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.sendMessage(frame.build());
    call.halfClose();
    Await.until("the first part has started", () -> asked() >= Subframes.OPERATIONS_MAX);
    awaitQueuedWork();
    assertEquals(Subframes.OPERATIONS_MAX, asked());

    call.request(operations);
    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(ids(operations), client.answered());
  }

  @Test
  void aPipelineWithoutMemoryRefusesOperationsAndStaysOpen() {
    CompletableFuture<Void> gate = new CompletableFuture<>();
    node.shard.readsWaitFor(gate);
    Client client = new Client();
    var call = overNetty().newCall(KeyValueGrpc.getPipelineMethod(), CallOptions.DEFAULT);
    call.start(client, new Metadata());
    call.request(UNANSWERED_MAX);
    call.sendMessage(costlyFrame(0));
    call.sendMessage(costlyFrame(FRAME_ITEMS));
    Await.until("the second frame is refused", () -> client.answered().size() == FRAME_ITEMS);

    gate.complete(null);
    Await.until("the first frame is served", () -> client.answered().size() == 2 * FRAME_ITEMS);
    call.sendMessage(costlyFrame(2 * FRAME_ITEMS));
    call.halfClose();

    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(ids(3 * FRAME_ITEMS), client.answered());
    assertEquals(
        Collections.nCopies(FRAME_ITEMS, Failure.OVERLOADED),
        client.frames.stream()
            .flatMap(frame -> frame.getItemsList().stream())
            .filter(item -> item.getOutcome().hasError())
            .map(item -> Failure.of(item.getOutcome().getError().getCode()))
            .toList());
  }

  /** Returns a small frame whose unknown fields are charged half of the memory for requests. */
  private RequestFrame costlyFrame(int firstId) {
    var field = UnknownFieldSet.Field.newBuilder();
    IntStream.range(0, 30_000).forEach(field::addVarint);
    return frame(firstId)
        .setUnknownFields(UnknownFieldSet.newBuilder().addField(99, field.build()).build())
        .build();
  }

  @Test
  void anOverlongKeyspaceNameIsRefusedWithoutBeingQuoted() {
    var frame = frame(0);
    frame.getItemsBuilder(0).getHeaderBuilder().setKeyspace("k".repeat(100_000));
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.request(FRAME_ITEMS);
    call.sendMessage(frame.build());
    call.halfClose();

    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(
        "keyspace name characters: 100000, limit KEYSPACE_NAME_MAX = 64",
        client.frames.element().getItems(0).getOutcome().getError().getMessage());
  }

  @Test
  void aSlightlyOverlongKeyspaceNameIsUnknown() {
    var frame = frame(0);
    frame.getItemsBuilder(0).getHeaderBuilder().setKeyspace("k".repeat(65));
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.request(FRAME_ITEMS);
    call.sendMessage(frame.build());
    call.halfClose();

    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(
        Failure.KEYSPACE_UNKNOWN,
        Failure.of(client.frames.element().getItems(0).getOutcome().getError().getCode()));
  }

  @Test
  void aConditionalWriteReachesTheLogOnTheEventLoopUnlessItsFrameHasASingleGet() {
    ManagedChannel netty = overNetty();
    RequestFrame.Item.Builder write = RequestFrame.Item.newBuilder().setId(FRAME_ITEMS);
    write.setHeader(HEADER).getHeaderBuilder().getRequestIdBuilder().setSession(1).setSequence(1);
    write
        .getOperationBuilder()
        .getCompareAndSetBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setAbsent(true)
        .setValue(ByteString.EMPTY);

    serveWithoutFailures(netty, frame(0).addItems(write));
    assertTrue(node.shard.writerMayBlock);
    serveWithoutFailures(netty, frame(0).clearItems().addItems(write));
    assertEquals(2, node.shard.written.size());
    assertFalse(node.shard.writerMayBlock);
  }

  @Test
  void responsesTellWhetherTheNodeIsSaturated() {
    assertFalse(serveWithoutFailures(channel, frame(0)).frames.element().getSaturated());
    saturated = true;
    assertTrue(serveWithoutFailures(channel, frame(0)).frames.element().getSaturated());
  }

  private static Client serveWithoutFailures(ManagedChannel to, RequestFrame.Builder frame) {
    Client client = new Client();
    var call = to.newCall(KeyValueGrpc.getPipelineMethod(), CallOptions.DEFAULT);
    call.start(client, new Metadata());
    call.request(100);
    call.sendMessage(frame.build());
    call.halfClose();
    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(frame.getItemsCount(), client.answered().size());
    assertEquals(List.of(), failed(client));
    return client;
  }

  /** Returns a channel to the service on a real port, with the smallest memory budget. */
  private ManagedChannel overNetty() {
    var memory = new GrpcMemory(0, 0, () -> 0);
    RunningServer port =
        new NettyServers(
                InsecureServerCredentials.create(),
                1,
                List.of(),
                List.of(),
                connection -> {},
                memory)
            .start(new HostPort("127.0.0.1", 0), List.of(service));
    var channels = new PlaintextChannels(1);
    cleanups.addAll(List.of(channels::close, port::close));
    return channels.open("127.0.0.1:" + port.port());
  }

  @Test
  void anExceptionInAResponseCallbackIsLoggedAndFailsOnlyItsOperation() {
    Client client = servedWithCallbackFailures(frame(0), 1);

    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(ids(FRAME_ITEMS), client.answered());
    assertEquals(List.of(0L), failed(client));
  }

  @Test
  void aPipelineThatCannotSendTheErrorEitherEndsWithAnUnknownOutcome() {
    Client client = servedWithCallbackFailures(frame(0), 2);
    assertEquals(Status.Code.INTERNAL, Await.result(client.closed).getCode());
  }

  @Test
  void anExceptionInTheCallbackOfAPackedItemEndsThePipeline() {
    Client client = servedWithCallbackFailures(packed(0, "k", "k").toBuilder(), 1);
    assertEquals(Status.Code.INTERNAL, Await.result(client.closed).getCode());
  }

  /**
   * Serves a frame whose first item's callback throws, and checks that each exception is logged.
   */
  private Client servedWithCallbackFailures(RequestFrame.Builder frame, int failures) {
    var log = new ListAppender<ILoggingEvent>();
    var logger = (Logger) LoggerFactory.getLogger(Responses.class);
    log.start();
    logger.addAppender(log);
    cleanups.add(() -> logger.detachAppender(log));
    // Only the response to an item with a deadline reads the clock.
    frame.getItemsBuilder(0).getHeaderBuilder().setDeadlineMillis(60_000);
    CompletableFuture<Void> gate = new CompletableFuture<>();
    node.shard.readsWaitFor(gate);
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    call.request(100);
    call.sendMessage(frame.build());
    call.halfClose();
    Await.until("all reads wait", () -> asked() == frame.getItemsCount());

    clockFailures.set(failures);
    gate.complete(null);
    Await.result(client.closed);
    assertEquals(
        Collections.nCopies(failures, "scripted"),
        log.list.stream().map(line -> line.getThrowableProxy().getMessage()).toList());
    return client;
  }

  /** A marshaller that passes bytes through unchanged. */
  private static final class Raw implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] value) {
      return new ByteArrayInputStream(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try {
        return stream.readAllBytes();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Test
  void aClientThatDoesNotReadIsNotServedBeyondTheBound() {
    node.row("k", new byte[64 << 10]); // a few responses fill the flow-control window
    Client client = new Client();
    ClientCall<RequestFrame, ResponseFrame> call = open(client);
    int frames = 40;
    for (int i = 0; i < frames; i++) {
      call.sendMessage(frame(i * FRAME_ITEMS).build());
    }
    // The server stops requesting frames at the limit, because no response is consumed.
    Await.until("the server has begun", () -> asked() >= UNANSWERED_MAX);
    get("k"); // a response to this call shows that the server is idle
    int begun = asked() - 1;
    assertTrue(begun < frames * FRAME_ITEMS / 2, () -> begun + " operations were served");
    call.request(frames * FRAME_ITEMS);
    call.halfClose();
    assertEquals(Status.Code.OK, Await.result(client.closed).getCode());
    assertEquals(ids(frames * FRAME_ITEMS), client.answered());
  }

  /** Blocks until both workers have finished the tasks that were queued before this call. */
  private void awaitQueuedWork() {
    Phaser idle = new Phaser(3);
    workers.execute(idle::arriveAndAwaitAdvance);
    workers.execute(idle::arriveAndAwaitAdvance);
    idle.arriveAndAwaitAdvance();
  }

  private int asked() {
    synchronized (node.shard) {
      return node.shard.asked.size();
    }
  }

  private GetResponse get(String key) {
    return KeyValueGrpc.newBlockingStub(channel)
        .get(GetRequest.newBuilder().setHeader(HEADER).setGet(read(key)).build());
  }

  private ClientCall<RequestFrame, ResponseFrame> open(Client client) {
    var call = channel.newCall(KeyValueGrpc.getPipelineMethod(), CallOptions.DEFAULT);
    call.start(client, new Metadata());
    return call;
  }

  private static RequestFrame.Builder frame(int firstId) {
    var frame = RequestFrame.newBuilder().setFormat(1);
    for (int i = 0; i < FRAME_ITEMS; i++) {
      frame
          .addItemsBuilder()
          .setId(firstId + i)
          .setHeader(HEADER)
          .getOperationBuilder()
          .setGet(read("k"));
    }
    return frame;
  }

  private static Get read(String key) {
    return Get.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  private static List<Long> ids(int count) {
    return LongStream.range(0, count).boxed().toList();
  }
}
