package io.capstan.etcd.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.capstan.server.config.Listener;
import io.capstan.server.frontend.etcd.CallAbort;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.security.Caller;
import io.capstan.server.transport.budget.StreamMemory;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A gRPC call whose transport is one HTTP exchange. The service cannot tell it from any other call:
 * it has the same caller context, flow control and cancellation.
 *
 * <p>The service may call from any thread. The listener and the reply run on the event loop.
 */
final class JsonCall<Q, A> extends ServerCall<Q, A> implements JsonReply.Progress {
  private static final Logger LOG = LoggerFactory.getLogger(JsonCall.class);

  private final ServerMethodDefinition<Q, A> method;
  private final String name;
  private final StreamMemory memory;
  private final Executor eventLoop;
  private final JsonReply reply;
  private final Context.CancellableContext context;
  private final AtomicInteger unwritten = new AtomicInteger();
  private final Queue<ByteString> requests = new ArrayDeque<>();
  private Listener<Q> listener = new Listener<>() {};
  private boolean halfClosed;
  private volatile boolean closed;
  private volatile boolean canceled;

  JsonCall(
      ServerMethodDefinition<Q, A> method, Caller caller, StreamMemory memory, Executor eventLoop) {
    this.method = method;
    this.name = String.valueOf(method.getMethodDescriptor().getBareMethodName());
    this.context = CallAbort.with(caller.asCurrent(), this::discard).withCancellation();
    this.memory = memory;
    this.eventLoop = eventLoop;
    this.reply =
        new JsonReply(method.getMethodDescriptor().getType().serverSendsOneMessage(), this);
  }

  /** Starts the call, on the event loop. Canceling the result cancels the call. */
  CompletableFuture<WebResponse> start(Metadata headers, ByteString body) {
    run(() -> {
      listener = memory.asCurrent(() -> method.getServerCallHandler().startCall(this, headers));
      if (!closed) {
        parse(body);
        listener.onReady();
      }
    });
    return reply.response();
  }

  private void parse(ByteString body) {
    requests.addAll(RequestParser.parse(body, Schema.request(name)));
    if (getMethodDescriptor().getType().clientSendsOneMessage()) {
      if (requests.size() > 1) {
        throw RequestParser.invalid(name + " takes one object, not " + requests.size());
      }
      if (requests.isEmpty()) {
        requests.add(ByteString.EMPTY);
      }
    }
  }

  @Override
  public void request(int count) {
    later(() -> deliver(count));
  }

  private void deliver(int count) {
    for (int i = 0; i < count && !closed && !requests.isEmpty(); i++) {
      listener.onMessage(getMethodDescriptor().parseRequest(requests.remove().newInput()));
    }
    if (!closed && requests.isEmpty() && !halfClosed) {
      halfClosed = true;
      listener.onHalfClose();
    }
  }

  /** Does nothing, because the HTTP status depends on the first message or error. */
  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(A message) {
    unwritten.incrementAndGet();
    later(() -> reply.add(withAllFields((Message) message)));
  }

  /** Names the fields that jetcd's classes lack. */
  private Message withAllFields(Message message) {
    try {
      return message.getUnknownFields().isEmpty()
          ? message
          : DynamicMessage.parseFrom(Schema.response(name), message.toByteString());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the response does not match etcd's schema", e);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    closed = true;
    later(() -> reply.finish(status));
  }

  @Override
  public void written() {
    if (unwritten.decrementAndGet() == 0 && !closed) {
      run(listener::onReady);
    }
  }

  @Override
  public void ended(boolean complete) {
    closed = true;
    canceled |= !complete;
    memory.close();
    context.close();
    run(canceled ? listener::onCancel : listener::onComplete);
  }

  @Override
  public boolean isReady() {
    return !closed && unwritten.get() == 0;
  }

  @Override
  public boolean isCancelled() {
    return canceled;
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }

  private void discard() {
    later(reply::discard);
  }

  private void later(Runnable step) {
    eventLoop.execute(() -> run(step));
  }

  private void run(Runnable step) {
    try {
      context.run(step);
    } catch (StatusRuntimeException e) {
      abort(e.getStatus());
    } catch (RuntimeException e) {
      LOG.error("Failed to serve {} through the JSON gateway", name, e);
      abort(Status.INTERNAL.withDescription("capstan: internal error; see the server log"));
    }
  }

  /** Fails the call for the client, and cancels it for the service. */
  private void abort(Status status) {
    canceled = true;
    close(status, new Metadata());
  }
}
