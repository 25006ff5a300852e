package io.capstan.etcd.json;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import io.capstan.etcd.store.EtcdError;
import io.capstan.server.frontend.http.WebResponse;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Map;
import java.util.Objects;

/** The response and error formats of etcd 3.5's gateway. */
final class JsonResponses {
  static final Map<String, String> HEADERS =
      Map.of("Content-Type", "application/json", "X-Content-Type-Options", "nosniff");

  static final Status STOPPED = Status.UNAVAILABLE.withDescription("etcdserver: server stopped");
  static final ByteString NEWLINE = copyFromUtf8("\n");

  private JsonResponses() {}

  static WebResponse of(int status, Object body) {
    return new WebResponse(status, HEADERS, JsonPrinter.print(body));
  }

  static WebResponse error(Status status) {
    String text = text(status);
    return of(
            httpStatus(status),
            JsonPrinter.object("error", text, "code", status.getCode().value(), "message", text))
        .withFailure(EtcdError.failureOf(status));
  }

  /** Returns the last line of a stream that failed. */
  static ByteString errorLine(Status status) {
    int http = httpStatus(status);
    Object error =
        JsonPrinter.object(
            "grpc_code", status.getCode().value(),
            "http_code", http,
            "message", text(status),
            "http_status", HttpResponseStatus.valueOf(http).reasonPhrase());
    return JsonPrinter.print(Map.of("error", error)).concat(NEWLINE);
  }

  static int httpStatus(Status status) {
    return switch (status.getCode()) {
      case OK -> 200;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case CANCELLED -> 408;
      case ALREADY_EXISTS, ABORTED -> 409;
      case RESOURCE_EXHAUSTED -> 429;
      case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case DEADLINE_EXCEEDED -> 504;
    };
  }

  private static String text(Status status) {
    return Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
  }
}
