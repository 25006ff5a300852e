package io.capstan.error;

import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.util.TlsFailures;
import io.capstan.v1.Error;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/**
 * Conversions between an {@link Error} and the status of a gRPC call.
 *
 * <p>The complete error is sent in a binary trailer; the status code is for generic tools. A status
 * without the trailer comes from gRPC itself or from an intermediary, and is interpreted
 * conservatively: the request may have taken effect unless gRPC proves that nothing was sent.
 */
public final class GrpcErrors {
  /** The trailer that holds a serialized {@link Error}. */
  public static final Metadata.Key<byte[]> ERROR_KEY =
      Metadata.Key.of("capstan-error-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** The limit on a message, which the trailers contain twice. Clients accept 8 KiB of trailers. */
  private static final int MESSAGE_BYTES_MAX = 3000;

  /** The maximum size of a percent-encoded char. */
  private static final int ENCODED_CHAR_BYTES = 9;

  private GrpcErrors() {}

  /** Returns the status that fails a call with the given error. */
  public static StatusRuntimeException toStatus(Error error) {
    Metadata trailers = new Metadata();
    String message = shortened(error.getMessage());
    trailers.put(ERROR_KEY, error.toBuilder().setMessage(message).build().toByteArray());
    Status status = Failure.of(error.getCode()).grpcCode().toStatus();
    return status.withDescription(message).asRuntimeException(trailers);
  }

  /** Returns a status whose description fits in the trailers, even if it quotes a huge input. */
  public static Status shortened(Status status) {
    String description = status.getDescription();
    return description == null ? status : status.withDescription(shortened(description));
  }

  /** Removes the middle of a long message. Its start names the problem, and its end the remedy. */
  private static String shortened(String message) {
    if (message.length() <= MESSAGE_BYTES_MAX
        && message.chars().map(c -> c < ' ' || c >= '~' || c == '%' ? ENCODED_CHAR_BYTES : 1).sum()
            <= MESSAGE_BYTES_MAX) {
      return message;
    }
    int kept = MESSAGE_BYTES_MAX / ENCODED_CHAR_BYTES / 2;
    return message.substring(0, kept) + "..." + message.substring(message.length() - kept);
  }

  /**
   * Converts the failure of a gRPC call to an exception.
   *
   * @param thrown the exception that the stub threw or passed to {@code onError}; a {@link
   *     CapstanException} in its cause chain is returned unchanged
   */
  public static CapstanException fromStatus(Throwable thrown) {
    CapstanException existing = findCause(thrown, CapstanException.class);
    if (existing != null) {
      return existing;
    }
    Error error = errorIn(Status.trailersFromThrowable(thrown));
    if (error != null) {
      return CapstanException.from(error);
    }
    Status status = Status.fromThrowable(thrown);
    String description = TlsFailures.describe(status.getCause()).orElseGet(() -> describe(status));
    return CapstanException.of(withoutTrailer(status, thrown), description);
  }

  /** Describes the status and its immediate cause in one line, without stack traces. */
  private static String describe(Status status) {
    // gRPC's description of an exceeded deadline only mentions gRPC internals.
    boolean timedOut = status.getCode() == Status.Code.DEADLINE_EXCEEDED;
    String description = timedOut ? "no answer in time" : status.getDescription();
    Throwable cause = status.getCause();
    String reason = cause != null && cause.getMessage() != null ? cause.getMessage() : description;
    String line = reason == null ? "" : ": " + reason.lines().findFirst().orElse("");
    UnknownHostException unknown =
        cause == null ? null : findCause(cause, UnknownHostException.class);
    return "the call ended with "
        + status.getCode()
        + (unknown == null ? line : ": unknown host " + unknown.getMessage());
  }

  private static @Nullable Error errorIn(@Nullable Metadata trailers) {
    byte[] bytes = trailers == null ? null : trailers.get(ERROR_KEY);
    if (bytes == null) {
      return null;
    }
    try {
      return Error.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  private static Failure withoutTrailer(Status status, Throwable thrown) {
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED -> Failure.DEADLINE_EXCEEDED;
      case UNIMPLEMENTED -> Failure.VERSION_UNSUPPORTED;
      // gRPC also reports UNAVAILABLE if the connection broke after the request was sent.
      case UNAVAILABLE -> neverConnected(thrown) ? Failure.UNAVAILABLE : Failure.OUTCOME_UNKNOWN;
      default -> Failure.OUTCOME_UNKNOWN;
    };
  }

  private static boolean neverConnected(Throwable thrown) {
    return findCause(thrown, ConnectException.class) != null
        || findCause(thrown, NoRouteToHostException.class) != null
        || findCause(thrown, UnknownHostException.class) != null;
  }

  private static <T extends Throwable> @Nullable T findCause(Throwable thrown, Class<T> type) {
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      if (type.isInstance(cause)) {
        return type.cast(cause);
      }
    }
    return null;
  }
}
