package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC call that waits for its channel. It is not ready until then, and sends nothing, so a
 * failure to find a channel is definite. Thread-safe.
 */
final class DeferredCall<Q, R> extends ClientCall<Q, R> {
  private final MethodDescriptor<Q, R> method;
  private final CallOptions options;
  private final CompletableFuture<Channel> channel;

  /** The creator's context. The channel may be found in that of an unrelated, shorter call. */
  private final Context context = Context.current();

  /** The steps that wait for the channel. Guarded by this. */
  private final Queue<Consumer<ClientCall<Q, R>>> backlog = new ArrayDeque<>();

  /** The real call, once the backlog has run. */
  private volatile @Nullable ClientCall<Q, R> call;

  DeferredCall(
      MethodDescriptor<Q, R> method, CallOptions options, CompletableFuture<Channel> channel) {
    this.method = method;
    this.options = options;
    this.channel = channel;
  }

  @Override
  public void start(Listener<R> listener, Metadata headers) {
    Futures.onCompletion(
        channel,
        (found, failure) -> {
          if (found == null) {
            listener.onClose(Status.UNAVAILABLE.withCause(failure), new Metadata());
          } else {
            context.run(() -> startOn(found, listener, headers));
          }
        });
  }

  private void startOn(Channel found, Listener<R> listener, Metadata headers) {
    ClientCall<Q, R> started = found.newCall(method, options);
    started.start(listener, headers);
    for (var step = nextStep(started); step != null; step = nextStep(started)) {
      step.accept(started);
    }
    listener.onReady(); // an earlier notification found this call not ready
  }

  private synchronized @Nullable Consumer<ClientCall<Q, R>> nextStep(ClientCall<Q, R> started) {
    if (backlog.isEmpty()) {
      call = started;
    }
    return backlog.poll();
  }

  private void run(Consumer<ClientCall<Q, R>> step) {
    if (call != null || !defer(step)) {
      step.accept(Objects.requireNonNull(call));
    }
  }

  private synchronized boolean defer(Consumer<ClientCall<Q, R>> step) {
    return call == null && backlog.add(step);
  }

  @Override
  public boolean isReady() {
    ClientCall<Q, R> started = call;
    return started != null && started.isReady();
  }

  @Override
  public void request(int messages) {
    run(started -> started.request(messages));
  }

  @Override
  public void sendMessage(Q message) {
    run(started -> started.sendMessage(message));
  }

  @Override
  public void halfClose() {
    run(ClientCall::halfClose);
  }

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    if (!channel.completeExceptionally(
        CapstanException.of(Failure.UNAVAILABLE, "canceled: " + message))) {
      run(started -> started.cancel(message, cause));
    }
  }
}
