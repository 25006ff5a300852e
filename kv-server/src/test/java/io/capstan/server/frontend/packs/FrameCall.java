package io.capstan.server.frontend.packs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.testing.Await;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;

/** A Pipeline stream that carries one request frame. */
final class FrameCall implements StreamObserver<ResponseFrame> {
  private final Queue<Reply> replies = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Status> end = new CompletableFuture<>();
  private final CompletableFuture<Boolean> answered = new CompletableFuture<>();
  private final int operations;
  private final StreamObserver<RequestFrame> requests;

  /** The response to one operation in its single form, and the item that carried it. */
  record Reply(int id, Outcome outcome, ResponseFrame.Item item) {
    boolean isPacked() {
      return item.hasGets() || item.hasPuts();
    }
  }

  /** Sends operations whose ids count from 0. */
  FrameCall(io.grpc.Channel channel, long epoch, List<RequestFrame.Item> items, int operations) {
    this.operations = operations;
    requests = KeyValueGrpc.newStub(channel).pipeline(this);
    requests.onNext(
        RequestFrame.newBuilder()
            .setFormat(1)
            .setContext(RequestContext.newBuilder().setEpoch(epoch))
            .addAllItems(items)
            .build());
  }

  boolean isAnswered() {
    return answered.isDone();
  }

  /** Blocks until each operation has exactly one response. */
  List<Reply> awaitAll() {
    Await.result(answered);
    requests.onCompleted();
    Status status = Await.result(end);
    assertEquals(
        IntStream.range(0, operations).boxed().toList(),
        replies.stream().map(Reply::id).sorted().toList(),
        status::toString);
    return List.copyOf(replies);
  }

  /** Cancels the stream, and returns the responses that have arrived. */
  List<Reply> cancel() {
    requests.onError(Status.CANCELLED.asException());
    return List.copyOf(replies);
  }

  @Override
  public void onNext(ResponseFrame frame) {
    frame.getItemsList().forEach(this::unpack);
    if (replies.size() >= operations) {
      answered.complete(true);
    }
  }

  private void unpack(ResponseFrame.Item item) {
    List<Long> ids =
        item.hasGets()
            ? item.getGets().getIdsList()
            : item.hasPuts() ? item.getPuts().getIdsList() : List.of(item.getId());
    for (int i = 0; i < ids.size(); i++) {
      var outcome = item.getOutcome().toBuilder();
      if (item.getGets().getResultsCount() > 0) {
        outcome.setGet(item.getGets().getResults(i));
      } else if (item.getPuts().getVersionsCount() > 0) {
        outcome.getPutBuilder().setVersion(item.getPuts().getVersions(i));
      }
      replies.add(new Reply(ids.get(i).intValue(), outcome.build(), item));
    }
  }

  @Override
  public void onError(Throwable failure) {
    end.complete(Status.fromThrowable(failure));
    answered.complete(false);
  }

  @Override
  public void onCompleted() {
    end.complete(Status.OK);
    answered.complete(false);
  }
}
