package io.capstan.etcd;

import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** A response stream whose flow-control window is set by the test. */
final class SlowReader<T> extends ServerCallStreamObserver<T> {
  private final BlockingQueue<CompletableFuture<T>> answers = new LinkedBlockingQueue<>();
  private final AtomicInteger room = new AtomicInteger();
  private final AtomicInteger beyondRoom = new AtomicInteger();
  private volatile Runnable onReady = () -> {};

  private volatile Runnable onCancel = () -> {};
  private volatile Runnable onClose = () -> {};

  void cancel() {
    onCancel.run();
  }

  /** Reports that the whole response has been sent. */
  void finish() {
    onClose.run();
  }

  void makeRoom(int more) {
    room.addAndGet(more);
    onReady.run();
  }

  /** Blocks for the next response. Throws if the stream has failed. */
  T next() throws InterruptedException {
    return answers.take().join();
  }

  int sentBeyondRoom() {
    return beyondRoom.get();
  }

  @Override
  public void onNext(T answer) {
    if (room.getAndDecrement() <= 0) {
      beyondRoom.incrementAndGet();
    }
    answers.add(CompletableFuture.completedFuture(answer));
  }

  @Override
  public void onError(Throwable failure) {
    answers.add(CompletableFuture.failedFuture(failure));
  }

  @Override
  public boolean isReady() {
    return room.get() > 0;
  }

  @Override
  public void setOnReadyHandler(Runnable handler) {
    onReady = handler;
  }

  @Override
  public void onCompleted() {}

  @Override
  public boolean isCancelled() {
    return false;
  }

  @Override
  public void setOnCancelHandler(Runnable handler) {
    onCancel = handler;
  }

  @Override
  public void setOnCloseHandler(Runnable handler) {
    onClose = handler;
  }

  @Override
  public void setCompression(String compression) {}

  @Override
  public void disableAutoRequest() {}

  @Override
  public void disableAutoInboundFlowControl() {}

  @Override
  public void request(int count) {}

  @Override
  public void setMessageCompression(boolean enable) {}
}
