package io.capstan.server.frontend.grpc;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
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
import io.capstan.v1.KeyRange;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.RowRevision;
import io.capstan.v1.WatchRequest;
import io.capstan.v1.WatchResponse;
import io.capstan.watch.FeedBookmarks;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A watch of one key in a change feed, on a node whose pool for responses is nearly full. */
class WatchCallsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  private final GrpcMemory memory = new GrpcMemory(0, 0, Ticker.system());
  private final StreamMemory others = memory.openStream();
  private final StreamMemory own = memory.openStream();
  private final Feed feed = new Feed();
  private final Client client = new Client();

  @BeforeEach
  void watch() {
    var metadata = new OneNode().state().metadata().toBuilder().setFormat(Feature.LATEST_FORMAT);
    metadata.getKeyspacesBuilderList().stream()
        .filter(keyspace -> keyspace.getName().equals("strong"))
        .forEach(keyspace -> keyspace.getFeedBuilder().setRetentionMillis(1000));
    ClusterState state = new ClusterState(metadata.build());
    var gateway = Gateways.isolated(() -> state, feed, Runnable::run, Ticker.system());
    var keys = KeyRange.newBuilder().setStart(KEY).setEnd(ByteString.copyFromUtf8("k\0"));
    var request = WatchRequest.newBuilder().setKeyspace("strong").setKeys(keys).build();
    own.asCurrent(
        () -> {
          new WatchCalls(gateway, Runnable::run, Ticker.system()).serve(request, client);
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

  private void assertReceives(long position) {
    Await.until("the client receives something", () -> !client.received.isEmpty());
    assertEquals(List.of("change " + position), client.received);
  }

  /** A shard whose feed is at position 10, and later gets one change of the key. */
  private static final class Feed implements LocalOperations {
    private final CompletableFuture<Change> appended = new CompletableFuture<>();
    private volatile long oldest;
    private volatile int polls;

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
      polls++;
      return appended.thenCompose(
          change -> {
            Change.Builder found = change.toBuilder();
            long at =
                found.getEventBuilder().setSlice(from.getCursors(0).getFirstSlice()).getPosition();
            return at < position
                ? new CompletableFuture<>()
                : completedFuture(page(from, at + 1, List.of(found.build())));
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
    private volatile boolean ready = true;
    private Runnable onReady;
    private Runnable onCancel;

    @Override
    public void onNext(WatchResponse response) {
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
