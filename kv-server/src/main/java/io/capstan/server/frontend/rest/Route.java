package io.capstan.server.frontend.rest;

import io.capstan.limits.Limits;
import io.capstan.server.security.Need;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.Role;
import java.util.List;
import java.util.stream.Stream;

/** The operations of the API, and the inputs that each accepts. */
enum Route {
  OPENAPI("GET", "/v1/openapi.json"),
  KEYSPACES("GET", "/v1/keyspaces"),
  SCAN("GET", Target.KEYSPACE + "/keys"),
  GET("GET", Target.KEYSPACE + "/keys/{key}"),
  HEAD("HEAD", Target.KEYSPACE + "/keys/{key}"),
  PUT("PUT", Target.KEYSPACE + "/keys/{key}"),
  DELETE("DELETE", Target.KEYSPACE + "/keys/{key}"),
  INCREMENT("POST", Target.KEYSPACE + "/increment/{key}"),
  BATCH("POST", Target.KEYSPACE + "/batch"),
  TRANSACT("POST", Target.KEYSPACE + "/transact"),
  WATCH("GET", Target.KEYSPACE + "/watch");

  final String method;
  final String template;

  Route(String method, String template) {
    this.method = method;
    this.template = template;
  }

  List<String> parameters() {
    return switch (this) {
      case OPENAPI, KEYSPACES -> List.of();
      case SCAN -> ofRead("prefix", "start", "end", "limit", "reverse", "keys_only", "cursor");
      case GET, HEAD -> ofRead("key");
      case PUT -> List.of("key", "ttl", "keep_expiry", "quorum", "timeout");
      case DELETE -> List.of("key", "quorum", "timeout");
      case INCREMENT -> List.of("key", "by", "ttl", "timeout");
      case BATCH -> ofRead();
      case TRANSACT -> List.of("timeout");
      case WATCH -> List.of("key", "prefix", "start", "end", "after", "revision", "timeout");
    };
  }

  private static List<String> ofRead(String... own) {
    return Stream.concat(Stream.of(own), Stream.of("level", "max_staleness", "quorum", "timeout"))
        .toList();
  }

  /** Returns the headers that would change the request's meaning, but are not supported. */
  List<String> refusedHeaders() {
    return switch (this) {
      case OPENAPI, KEYSPACES, GET, HEAD -> List.of();
      case PUT, DELETE -> List.of("Content-Range", "If-Unmodified-Since");
      case SCAN, INCREMENT, BATCH, TRANSACT ->
          List.of("If-Match", "If-None-Match", "If-Unmodified-Since");
      case WATCH -> List.of("Capstan-Forward");
    };
  }

  /** Returns the permission that is checked before the body is read. The gateway checks again. */
  Need need(String keyspace) {
    return switch (this) {
      case OPENAPI, KEYSPACES -> Need.KNOWN;
      case SCAN, GET, HEAD, BATCH, TRANSACT, WATCH -> Need.of(Role.ROLE_READ, keyspace);
      case PUT, DELETE, INCREMENT -> Need.of(Role.ROLE_WRITE, keyspace);
    };
  }

  /** Returns the operation label of a request that ends before it reaches the gateway. */
  KindCase operation() {
    return switch (this) {
      case OPENAPI, KEYSPACES, BATCH -> KindCase.KIND_NOT_SET;
      case SCAN -> KindCase.SCAN;
      case GET, HEAD -> KindCase.GET;
      case PUT -> KindCase.PUT;
      case DELETE -> KindCase.DELETE;
      case INCREMENT -> KindCase.INCREMENT;
      case TRANSACT -> KindCase.TRANSACT;
      case WATCH -> KindCase.READ_CHANGES;
    };
  }

  int bodyBytesMax() {
    return switch (this) {
      case PUT -> Limits.VALUE_BYTES_MAX;
      case BATCH, TRANSACT -> RestApi.BODY_BYTES_MAX;
      default -> 0;
    };
  }

  boolean isInPlayground() {
    return this != INCREMENT && this != BATCH && this != TRANSACT && this != WATCH;
  }
}
