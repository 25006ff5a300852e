package io.capstan.etcd.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.capstan.etcd.store.EtcdError;
import io.capstan.runtime.Futures;
import io.capstan.server.frontend.http.BodyStream;
import io.capstan.server.frontend.http.WebResponse;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP response to one call. A message is printed only when the socket has taken everything
 * before it, and the service learns of progress only then, so its memory budget covers slow
 * readers. Confined to the event loop.
 */
final class JsonReply implements BodyStream {
  private static final int PIECE_BYTES = 64 << 10;

  /** The size up to which a stream's message is one HTTP chunk, which etcd3gw relies on. */
  private static final int STREAM_PIECE_BYTES = 6 << 20;

  /** The observer of a response's transmission. */
  interface Progress {
    /** Reports that one message has been written. */
    void written();

    /** Reports that the response is complete, or that the client has gone. */
    void ended(boolean complete);
  }

  private final boolean unary;
  private final Progress progress;
  private final CompletableFuture<WebResponse> response = new CompletableFuture<>();
  private final Queue<Message> messages = new ArrayDeque<>();
  private @Nullable CompletableFuture<Optional<ByteString>> wanted;
  private @Nullable JsonPrinter printing;
  private @Nullable Status status;
  private boolean writing;
  private boolean complete;
  private boolean closed;

  JsonReply(boolean unary, Progress progress) {
    this.unary = unary;
    this.progress = progress;
    Futures.onCompletion(
        response,
        (started, canceled) -> {
          if (canceled != null) {
            close();
          }
        });
  }

  CompletableFuture<WebResponse> response() {
    return response;
  }

  void add(Message message) {
    if (closed || status != null) {
      return;
    }
    messages.add(message);
    if (!unary) {
      stream();
    }
  }

  /** Ends the response after the messages that were added. Only the first status counts. */
  void finish(Status result) {
    if (closed || status != null) {
      return;
    }
    status = result;
    if (unary) {
      finishUnary(result);
    } else if (response.isDone() || result.isOk()) {
      stream();
    } else {
      respond(
          new WebResponse(
                  JsonResponses.httpStatus(result),
                  JsonResponses.HEADERS,
                  JsonResponses.errorLine(result))
              .withFailure(EtcdError.failureOf(result)));
    }
  }

  /** Drops the unsent messages of a client that is not reading, and ends with an error. */
  void discard() {
    if (!closed) {
      status = Status.CANCELLED.withDescription("capstan: the client was not reading the response");
      close();
      stream();
    }
  }

  private void finishUnary(Status result) {
    if (!result.isOk()) {
      respond(JsonResponses.error(result));
    } else if (messages.element().getSerializedSize() <= PIECE_BYTES) {
      respond(JsonResponses.of(200, messages.remove()));
    } else {
      stream();
    }
  }

  private void respond(WebResponse whole) {
    complete = response.complete(whole);
    close();
  }

  private void stream() {
    if (!response.isDone()) {
      response.complete(WebResponse.streaming(200, JsonResponses.HEADERS, this));
    }
    CompletableFuture<Optional<ByteString>> chunk = wanted;
    if (chunk != null && (status != null || printing != null || !messages.isEmpty())) {
      wanted = null;
      try {
        chunk.complete(nextChunk());
      } catch (RuntimeException bug) {
        chunk.completeExceptionally(bug);
      }
    }
  }

  private Optional<ByteString> nextChunk() {
    if (printing == null && !messages.isEmpty()) {
      printing = new JsonPrinter(unary ? messages.remove() : Map.of("result", messages.remove()));
    }
    if (printing != null) {
      return Optional.of(nextPiece(printing));
    }
    Optional<Status> failure = Optional.ofNullable(status).filter(end -> !end.isOk() && !complete);
    complete = true;
    return failure.map(JsonResponses::errorLine);
  }

  private ByteString nextPiece(JsonPrinter printer) {
    ByteString piece = printer.next(unary ? PIECE_BYTES : STREAM_PIECE_BYTES);
    if (printer.hasNext()) {
      return piece;
    }
    printing = null;
    writing = true;
    return unary ? piece : piece.concat(JsonResponses.NEWLINE);
  }

  /** Returns an error, so that a client cannot take a partial snapshot for a complete one. */
  @Override
  public ByteString interruption() {
    return JsonResponses.errorLine(JsonResponses.STOPPED);
  }

  @Override
  public CompletionStage<Optional<ByteString>> next() {
    var chunk = new CompletableFuture<Optional<ByteString>>();
    wanted = chunk;
    if (writing) {
      writing = false;
      progress.written();
    }
    stream();
    return chunk;
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      messages.clear();
      printing = null;
      progress.ended(complete);
    }
  }
}
