package io.capstan.server.frontend.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.Mutation;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaAnswers;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.peer.v1.RowPage;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The server side of a replica stream whose peer is slow to read responses. */
class ReplicaAnswerStreamTest {
  private static final int REQUESTS = 256;
  private static final int ANSWER_BYTES = 1 << 20;
  private static final int WAITING_MAX = 32;

  private final SlowPeer peer = new SlowPeer();
  private final List<ReplicaRequest> asked = new ArrayList<>();
  private final List<CompletableFuture<ReplicaAnswer>> reads = new ArrayList<>();
  private final ReplicaAnswerStream stream =
      new ReplicaAnswerStream("demo", "lost"::equals, this::read, Runnable::run, peer, gone -> {});

  private CompletableFuture<ReplicaAnswer> read(ReplicaRequest request) {
    CompletableFuture<ReplicaAnswer> answer = new CompletableFuture<>();
    asked.add(request);
    reads.add(answer);
    return answer;
  }

  private void ask(int number, ReplicaRequest.Builder request) {
    var frame = ReplicaFrame.newBuilder().setFormat(1).setClusterId("demo");
    for (int id = 1; id <= number; id++) {
      frame.addRequests(request.setId(id));
    }
    stream.onNext(frame.build());
  }

  private void answerAll() {
    ByteString row = ByteString.copyFrom(new byte[ANSWER_BYTES]);
    for (int i = 0; i < reads.size(); i++) {
      var answer = ReplicaAnswer.newBuilder().setId(asked.get(i).getId());
      answer.getPageBuilder().addRowsBuilder().setKey(row);
      reads.get(i).complete(answer.build());
    }
  }

  private static ReplicaRequest.Builder page() {
    return ReplicaRequest.newBuilder().setPage(RowPage.getDefaultInstance());
  }

  private long overloaded() {
    return peer.answers.stream()
        .filter(answer -> answer.getError().getCode() == Failure.OVERLOADED.proto())
        .count();
  }

  @Test
  void pagesThatOverflowTheBacklogAreRefused() {
    ask(REQUESTS, page());
    answerAll();
    peer.read();
    assertEquals(REQUESTS, peer.answers.size());
    assertEquals(REQUESTS, peer.answers.stream().map(ReplicaAnswer::getId).distinct().count());
    assertEquals(REQUESTS - WAITING_MAX, overloaded());
  }

  @Test
  void aFullBacklogRefusesReadsButAcceptsWrites() {
    ask(REQUESTS, page());
    answerAll();
    ask(1, page());
    assertEquals(REQUESTS, asked.size());
    ask(1, ReplicaRequest.newBuilder().setMutation(Mutation.getDefaultInstance()));
    assertEquals(REQUESTS + 1, asked.size());
    peer.read();
    ask(1, page());
    assertEquals(REQUESTS + 2, asked.size());
    assertTrue(overloaded() > 0);
  }

  @Test
  void aFencedNodesRequestsAreNotExecuted() {
    stream.onNext(
        ReplicaFrame.newBuilder()
            .setFormat(1)
            .setClusterId("demo")
            .setFrom("reused")
            .setPeerId("lost")
            .addRequests(page().setId(1))
            .build());

    assertEquals(List.of(), asked);
    assertTrue(stream.isOver());
  }

  @Test
  void aProbeIsAnsweredWhileAllWorkersAreBusy() {
    var busy =
        new ReplicaAnswerStream("demo", "lost"::equals, this::read, task -> {}, peer, gone -> {});
    peer.read();

    busy.onNext(
        ReplicaFrame.newBuilder()
            .setFormat(1)
            .setClusterId("demo")
            .addRequests(ReplicaRequest.getDefaultInstance())
            .build());

    assertEquals(1, peer.answers.size());
  }

  @Test
  void fragmentsAreJoinedIntoOneRequestEach() {
    List<ReplicaRequest> requests = List.of(page().setId(1).build(), page().setId(2).build());
    for (ReplicaRequest request : requests) {
      sendFragment(request.toByteString().substring(0, 1), false);
      sendFragment(request.toByteString().substring(1), true);
    }

    assertEquals(requests, asked);
    assertEquals(List.of(), peer.failures);
  }

  @Test
  void fragmentsThatAreNotARequestCloseTheStream() {
    peer.read();
    sendFragment(page().setId(1).build().toByteString().substring(0, 1), true);
    ask(1, page());

    assertEquals(List.of(Failure.MALFORMED_FRAME), peer.failures);
    assertEquals(List.of(), asked);
  }

  @Test
  void tooManyFragmentsCloseTheStream() {
    peer.read();
    ByteString mebibyte = ByteString.copyFrom(new byte[1 << 20]);
    for (int i = 0; i < 64; i++) {
      sendFragment(mebibyte, false);
    }
    assertEquals(List.of(), peer.failures);

    sendFragment(mebibyte, false);
    assertEquals(List.of(Failure.MALFORMED_FRAME), peer.failures);
  }

  private void sendFragment(ByteString fragment, boolean last) {
    var frame = ReplicaFrame.newBuilder().setFormat(1).setClusterId("demo");
    stream.onNext(frame.setFragment(fragment).setLastFragment(last).build());
  }

  /** A peer that accepts no responses until {@link #read} is called. */
  private static final class SlowPeer extends ServerCallStreamObserver<ReplicaAnswers> {
    private final List<ReplicaAnswer> answers = new ArrayList<>();
    private final List<Failure> failures = new ArrayList<>();
    private boolean ready;
    private Runnable onReady = () -> {};

    void read() {
      ready = true;
      onReady.run();
    }

    @Override
    public void onNext(ReplicaAnswers frame) {
      answers.addAll(frame.getAnswersList());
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
    public void onError(Throwable failure) {
      failures.add(GrpcErrors.fromStatus(failure).failure());
    }

    @Override
    public void onCompleted() {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {}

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
