package io.capstan.server.frontend.rest.call;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Error;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The API's error responses and their status codes. */
public final class Errors {
  private static final Logger LOG = LoggerFactory.getLogger(Errors.class);

  private Errors() {}

  /**
   * Returns the response for a failure.
   *
   * @param repeatable whether the request is safe to repeat even if it has taken effect
   */
  public static WebResponse of(Throwable thrown, boolean repeatable) {
    CapstanException cause = CapstanException.from(thrown);
    Failure failure = cause.failure();
    if (failure == Failure.INTERNAL) {
      LOG.error("An HTTP request failed", thrown);
    }
    Error error = cause.error();
    WebResponse response =
        response(
                status(failure),
                failure.name(),
                error.getMessage(),
                json -> {
                  outcome(
                      json,
                      failure.definite(),
                      failure.mayPass() && (failure.definite() || repeatable));
                  if (!error.getTryNode().isEmpty()) {
                    json.field("try_node", error.getTryNode());
                  }
                })
            .withFailure(failure);
    long retrySeconds = Math.max(1, (error.getRetryAfterMillis() + 999L) / 1000);
    return switch (response.status()) {
      case 401 -> response.withHeader("WWW-Authenticate", "Bearer realm=\"capstan\"");
      case 429, 503 -> response.withHeader("Retry-After", Long.toString(retrySeconds));
      default -> response;
    };
  }

  public static int status(Failure failure) {
    return switch (failure) {
      case INVALID_ARGUMENT, TOKEN_MALFORMED, TOKEN_FOREIGN -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case KEYSPACE_UNKNOWN, KEYSPACE_GONE, INDEX_UNKNOWN, ROW_ABSENT -> 404;
      case REVISION_COMPACTED, SNAPSHOT_EXPIRED -> 410;
      case LIMIT_EXCEEDED -> 413;
      case LEVEL_UNSUPPORTED, OPERATION_UNSUPPORTED, CROSS_SHARD, IDEMPOTENCY_KEY_REUSED -> 422;
      case OVERLOADED -> 429;
      case INTERNAL, CORRUPT_ROW -> 500;
      case DISK_FULL -> 507;
      default -> {
        if (!failure.definite()) {
          yield 504;
        }
        yield failure.retryable() ? 503 : 409;
      }
    };
  }

  /** Returns a refusal that a retry cannot change. */
  public static WebResponse refusal(int status, String code, String message) {
    return response(status, code, message, json -> outcome(json, true, false));
  }

  /** Returns the response for a missing key, element or field. */
  public static WebResponse absent(String what) {
    return refusal(404, Failure.ROW_ABSENT.name(), "the " + what + " does not exist");
  }

  public static WebResponse conditionFailed(String message) {
    return refusal(412, "CONDITION_FAILED", message);
  }

  public static WebResponse conditionFailed(String array, int index) {
    String message =
        "the condition of %s[%d] does not hold; nothing was written".formatted(array, index);
    return response(
        412,
        "CONDITION_FAILED",
        message,
        json -> {
          outcome(json, true, false);
          json.field("index", index);
        });
  }

  private static WebResponse response(
      int status, String code, String message, JsonWriter.Fields more) {
    return Json.response(
        status,
        json ->
            json.object(
                "error", item -> item.field("code", code).field("message", message).include(more)));
  }

  private static void outcome(JsonWriter json, boolean definite, boolean retryable) {
    json.field("outcome", definite ? "refused" : "unknown").field("retryable", retryable);
  }

  public static void require(boolean condition, String message) {
    if (!condition) {
      throw invalid(message);
    }
  }

  public static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }

  /** Returns the refusal of a body that the JSON parser has rejected. */
  public static CapstanException notJson(IOException failure) {
    if (failure instanceof JsonProcessingException syntax && syntax.getLocation() != null) {
      return invalid(
          "the body is not valid JSON at line %d, column %d: %s"
              .formatted(
                  syntax.getLocation().getLineNr(),
                  syntax.getLocation().getColumnNr(),
                  syntax.getOriginalMessage().replaceFirst(" \\([^(]*\\[Source.*", "")));
    }
    return invalid("the body is not valid JSON: " + failure.getMessage());
  }

  public static CapstanException unknown(String kind, String name, List<String> allowed) {
    String advice = allowed.isEmpty() ? "none is allowed here" : "expected one of " + allowed;
    return invalid("unexpected %s %s; %s".formatted(kind, Scalars.quoted(name), advice));
  }

  /** Returns the refusal of a request for which the memory budget has no room. */
  public static CapstanException memoryExhausted() {
    return CapstanException.of(
        Failure.OVERLOADED,
        "too many large requests and responses are in flight; try again, or raise http-memory");
  }
}
