package io.capstan.sim.strong.cluster;

import io.capstan.error.Failure;
import io.capstan.sim.strong.model.Verdict;
import io.capstan.v1.ResponseFrame;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.function.Consumer;

/** The server's end of a pipeline, without flow control. An internal error is a violation. */
final class ResponseStream extends ServerCallStreamObserver<ResponseFrame> {
  private final Consumer<ResponseFrame> responses;
  private final Verdict verdict;

  ResponseStream(Consumer<ResponseFrame> responses, Verdict verdict) {
    this.responses = responses;
    this.verdict = verdict;
  }

  static void requireExpected(io.capstan.v1.Error error, Verdict verdict) {
    verdict.require(
        error.getCode() != Failure.INTERNAL.proto(),
        () -> "a node had an internal error: " + error.getMessage());
  }

  @Override
  public void onNext(ResponseFrame frame) {
    frame.getItemsList().forEach(item -> requireExpected(item.getOutcome().getError(), verdict));
    responses.accept(frame);
  }

  @Override
  public void onError(Throwable failure) {
    verdict.failed(failure);
  }

  @Override
  public boolean isReady() {
    return true;
  }

  @Override
  public boolean isCancelled() {
    return false;
  }

  @Override
  public void onCompleted() {}

  @Override
  public void setOnCancelHandler(Runnable handler) {}

  @Override
  public void setOnReadyHandler(Runnable handler) {}

  @Override
  public void setCompression(String compression) {}

  @Override
  public void setMessageCompression(boolean enable) {}

  @Override
  public void disableAutoInboundFlowControl() {}

  @Override
  public void disableAutoRequest() {}

  @Override
  public void request(int count) {}
}
