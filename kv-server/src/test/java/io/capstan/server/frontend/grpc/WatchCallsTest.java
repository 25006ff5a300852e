package io.capstan.server.frontend.grpc;

import static java.util.Collections.nCopies;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.coordinator.gateway.Gateways;
import io.capstan.server.coordinator.gateway.LocalOperations;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.security.Caller;
import io.capstan.server.testing.Await;
import io.capstan.server.transport.budget.GrpcMemory;
import io.capstan.server.transport.budget.StreamMemory;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedRead;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.RowRevision;
import io.capstan.v1.WatchRequest;
import io.capstan.v1.WatchResponse;
import io.capstan.watch.FeedBookmarks;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A watch of a change feed, on a node whose pool for responses is nearly full. */
class WatchCallsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final int SPLIT_AT = Token.SLICES / 4;

  private final GrpcMemory memory = new GrpcMemory(0, 0, Ticker.system());
  private final StreamMemory others = memory.openStream();
  private final StreamMemory own = memory.openStream();
  private final Feed feed = new Feed();
  private final Client client = new Client();
  private final AtomicLong nanos = new AtomicLong();

  @BeforeEach
  void watch() {
    var metadata = new OneNode().state().metadata().toBuilder().setFormat(Feature.LATEST_FORMAT);
    metadata.getKeyspacesBuilderList().stream()
        .filter(keyspace -> keyspace.getName().equals("strong"))
        .forEach(keyspace -> keyspace.getFeedBuilder().setRetentionMillis(1000));
    ClusterState state = new ClusterState(metadata.build());
    var gateway = Gateways.isolated(() -> state, feed, Runnable::run, Ticker.system());
    var request = WatchRequest.newBuilder().setKeyspace("strong").build();
    own.asCurrent(() -> {
      new WatchCalls(gateway, Runnable::run, nanos::get).serve(request, client);
      return true;
    });
    Await.until("the watch polls", () -> feed.polls > 0 || !client.received.isEmpty());
    others.setBacklog(10 << 20);
  }

  @AfterEach
  void close() {
    client.onCancel.run();
    others.close();
    own.close();
  }

  @Test
  void aTinyPageWaitsOnlyForItsClient() {
    client.ready = false;
    feed.append(60, 100);
    assertEquals(List.of(), client.received);

    client.ready = true;
    client.onReady.run();
    assertReceives(60);
  }

  @Test
  void aPageThatWaitsForMemorySurvivesTheTrimmingOfOtherKeys() {
    feed.oldest = 50;
    feed.append(60, 3 << 10);
    assertEquals(List.of(), client.received);

    others.setBacklog(0);
    assertReceives(60);
  }

  @ParameterizedTest
  @ValueSource(ints = {3 << 10, 30 << 10}) // A small page is dropped, and a large one withheld.
  void aWaitingPageDoesNotHoldUpTheSlicesThatASplitHasMoved(int bytes) {
    feed.split = true;
    feed.append(60, bytes);
    Await.until("the watch has read the moved slices", () -> feed.movedSlicesAt == 61);
    assertEquals(List.of(), client.received);

    feed.oldest = 50;
    others.setBacklog(0);
    assertReceives(60);
  }

  @ParameterizedTest
  @ValueSource(ints = {3 << 10, 30 << 10})
  void aWatchThatWaitsForMemorySendsHeartbeatsThatSkipNoChange(int bytes) {
    feed.append(60, bytes);
    for (int heartbeats = 1; heartbeats <= 2; heartbeats++) {
      int responses = heartbeats + 1;
      nanos.addAndGet(Duration.ofSeconds(10).toNanos());
      Await.until("a heartbeat arrives", () -> client.bookmarks.size() >= responses);
    }
    assertEquals(nCopies(3, client.bookmarks.get(0)), client.bookmarks);

    others.setBacklog(0);
    assertReceives(60);
  }

  @Test
  void aClientThatDoesNotReadGetsNoHeartbeatsWhileItsWatchWaitsForMemory() {
    feed.append(60, 3 << 10);
    client.ready = false;
    nanos.addAndGet(Duration.ofSeconds(10).toNanos());
    int checks = client.readinessChecks.get();
    // Each pause checks at most twice, so at least one whole pause has passed.
    Await.until("the watch pauses again", () -> client.readinessChecks.get() >= checks + 4);
    assertEquals(1, client.bookmarks.size());

    client.ready = true;
    Await.until("a heartbeat arrives", () -> client.bookmarks.size() == 2);
  }

  private void assertReceives(long position) {
    Await.until("the client receives something", () -> !client.received.isEmpty());
    assertEquals(List.of("change " + position), client.received);
  }

  /** Two shards whose feeds are at position 10. The first later gets one change, and may split. */
  private static final class Feed implements LocalOperations {
    private final CompletableFuture<Change> appended = new CompletableFuture<>();
    private volatile long oldest;
    private volatile int polls;
    private volatile boolean split;
    private volatile long movedSlicesAt;

    void append(long position, int bytes) {
      appended.complete(
          Change.newBuilder()
              .setKey(KEY)
              .setAfter(RowRevision.newBuilder().setValue(ByteString.copyFrom(new byte[bytes])))
              .setEvent(FeedEvent.newBuilder().setPosition(position))
              .build());
    }

    @Override
    public void check(Caller caller, OperationRequest request) {}

    @Override
    public synchronized CompletionStage<OperationResponse> execute(
        OperationRequest request, long arrivedNanos) {
      FeedRead read = request.operation().getReadChanges().getFeed();
      FeedBookmark from = read.getFrom();
      long position = from.getCursors(0).getPosition();
      if (read.getNow()) {
        return completedFuture(page(from, 10, List.of()));
      } else if (position < oldest) {
        var trimmed = CapstanException.of(Failure.REVISION_COMPACTED, "trimmed");
        return completedFuture(response(Outcome.newBuilder().setError(trimmed.error())));
      }
      int firstSlice = from.getCursors(0).getFirstSlice();
      if (firstSlice > SPLIT_AT) {
        return new CompletableFuture<>();
      } else if (firstSlice == SPLIT_AT) {
        movedSlicesAt = position;
        return position > 60
            ? new CompletableFuture<>()
            : completedFuture(page(from, 61, List.of()));
      }
      polls++;
      return appended.thenCompose(change -> {
        long at = change.getEvent().getPosition();
        FeedBookmark kept =
            split ? FeedBookmarks.within(from, SliceRanges.between(0, SPLIT_AT)) : from;
        return at < position
            ? new CompletableFuture<>()
            : completedFuture(page(kept, at + 1, List.of(change)));
      });
    }

    private static OperationResponse page(FeedBookmark from, long next, List<Change> changes) {
      ChangesResult.Builder page = ChangesResult.newBuilder().addAllChanges(changes);
      page.getFeedBuilder()
          .setCaughtUp(true)
          .setNext(FeedBookmarks.advance(from, next).toBuilder().setId(7));
      return response(Outcome.newBuilder().setReadChanges(page));
    }

    private static OperationResponse response(Outcome.Builder outcome) {
      return new OperationResponse(OutcomeHeader.getDefaultInstance(), outcome.build());
    }
  }

  private static final class Client extends ServerCallStreamObserver<WatchResponse> {
    private final List<String> received = new CopyOnWriteArrayList<>();
    private final List<String> bookmarks = new CopyOnWriteArrayList<>();
    private final AtomicInteger readinessChecks = new AtomicInteger();
    private volatile boolean ready = true;
    private Runnable onReady;
    private Runnable onCancel;

    @Override
    public void onNext(WatchResponse response) {
      bookmarks.add(response.getBookmark());
      response
          .getChangesList()
          .forEach(one -> received.add("change " + one.getEvent().getPosition()));
    }

    @Override
    public void onError(Throwable failure) {
      received.add(failure.getMessage());
    }

    @Override
    public void onCompleted() {
      received.add("the end");
    }

    @Override
    public boolean isReady() {
      readinessChecks.incrementAndGet();
      return ready;
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {
      onReady = handler;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {
      onCancel = handler;
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public void setCompression(String compression) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void request(int count) {}

    @Override
    public void setMessageCompression(boolean enable) {}
  }
}
