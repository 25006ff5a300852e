package io.capstan.server.frontend.rest;

import io.capstan.limits.Limits;
import io.capstan.server.frontend.rest.call.Incarnations;
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.server.frontend.rest.call.SessionRoute;
import io.capstan.server.frontend.rest.call.Target;
import io.capstan.server.frontend.rest.consumers.ConsumerRoutes;
import io.capstan.server.security.Need;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.Role;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The operations of the API, and the inputs that each accepts. */
enum Route {
  OPENAPI("GET", "/v1/openapi.json"),
  SESSION("POST", "/v1/session"),
  KEYSPACES("GET", "/v1/keyspaces"),
  GET_KEYSPACE("GET", Target.KEYSPACE),
  ENSURE_KEYSPACE("PUT", Target.KEYSPACE),
  DROP_KEYSPACE("DELETE", Target.KEYSPACE),
  INDEXES("GET", Target.KEYSPACE + "/indexes"),
  GET_INDEX("GET", Target.INDEX),
  CREATE_INDEX("PUT", Target.INDEX),
  DROP_INDEX("DELETE", Target.INDEX),
  SCAN("GET", Target.KEYSPACE + "/keys"),
  QUERY("GET", Target.INDEX + "/rows"),
  GET("GET", Target.KEYSPACE + "/keys/{key}"),
  HEAD("HEAD", Target.KEYSPACE + "/keys/{key}"),
  PUT("PUT", Target.KEYSPACE + "/keys/{key}"),
  DELETE("DELETE", Target.KEYSPACE + "/keys/{key}"),
  DELETE_RANGE("DELETE", Target.KEYSPACE + "/keys"),
  INCREMENT("POST", Target.KEYSPACE + "/increment/{key}"),
  TOUCH("POST", Target.KEYSPACE + "/touch/{key}"),
  BATCH("POST", Target.KEYSPACE + "/batch"),
  TRANSACT("POST", Target.KEYSPACE + "/transact"),
  WATCH("GET", Target.KEYSPACE + "/watch"),
  POLL_CONSUMER("POST", Target.CONSUMER + "/poll"),
  FAIL_CONSUMER("POST", Target.CONSUMER + "/failure"),
  LEAVE_CONSUMER("POST", Target.CONSUMER + "/leave"),
  GET_COUNTER("GET", Target.KEYSPACE + "/counters/{key}"),
  ADD_TO_COUNTER("POST", Target.KEYSPACE + "/counters/{key}"),
  DELETE_COUNTER("DELETE", Target.KEYSPACE + "/counters/{key}"),
  GET_SET("GET", Target.KEYSPACE + "/sets/{key}"),
  ADD_ELEMENT("PUT", Target.KEYSPACE + "/sets/{key}"),
  REMOVE_ELEMENT("DELETE", Target.KEYSPACE + "/sets/{key}"),
  GET_MAP("GET", Target.KEYSPACE + "/maps/{key}"),
  PUT_FIELD("PUT", Target.KEYSPACE + "/maps/{key}"),
  REMOVE_FIELD("DELETE", Target.KEYSPACE + "/maps/{key}");

  private static final int SPECIFICATION_BYTES_MAX = 32 << 10;
  private static final Map<String, List<Route>> BY_TEMPLATE =
      Stream.of(values()).collect(Collectors.groupingBy(route -> route.template));

  private static final Map<Route, List<String>> PARAMETERS = new ConcurrentHashMap<>();

  final String method;
  final String template;

  Route(String method, String template) {
    this.method = method;
    this.template = template;
  }

  static List<Route> at(Target target) {
    return BY_TEMPLATE.getOrDefault(target.template(), List.of());
  }

  List<String> parameters() {
    return PARAMETERS.computeIfAbsent(
        this,
        route -> route.listParameters().stream().map(route::forms).flatMap(List::stream).toList());
  }

  /** Returns the names of a parameter. The bounds of a query are JSON values instead of keys. */
  private List<String> forms(String name) {
    return this == QUERY && !name.equals("tag") ? List.of(name) : Query.forms(name);
  }

  private List<String> listParameters() {
    return switch (this) {
      case OPENAPI, KEYSPACES, GET_KEYSPACE -> List.of();
      case SESSION -> List.of("max_length", "in_doubt");
      case DROP_KEYSPACE -> List.of("confirm", "timeout");
      case SCAN -> ofPage("prefix", "start", "end");
      case QUERY -> ofPage("equal", "start", "end", "starts_with", "tag");
      case INDEXES, GET_INDEX, CREATE_INDEX -> List.of("timeout");
      case DROP_INDEX -> List.of("id", "timeout");
      case GET, HEAD, GET_COUNTER, DELETE_COUNTER -> ofRead("key");
      case PUT -> List.of("key", "ttl", "keep_expiry", "quorum", "region", "timeout");
      case DELETE -> List.of("key", "quorum", "region", "timeout");
      case DELETE_RANGE ->
          List.of("prefix", "start", "end", "cursor", "quorum", "region", "timeout");
      case INCREMENT -> List.of("key", "by", "ttl", "timeout");
      case TOUCH -> List.of("key", "ttl", "forever", "timeout");
      case BATCH -> ofRead("tuples");
      case TRANSACT, POLL_CONSUMER -> List.of("tuples", "timeout");
      case ENSURE_KEYSPACE, FAIL_CONSUMER, LEAVE_CONSUMER -> List.of("timeout");
      case WATCH ->
          List.of(
              "key",
              "prefix",
              "start",
              "end",
              "after",
              "from",
              "revision",
              "previous",
              "tuples",
              "region",
              "timeout");
      case ADD_TO_COUNTER -> List.of("key", "by", "quorum", "region", "timeout");
      case GET_SET, ADD_ELEMENT, REMOVE_ELEMENT -> ofRead("key", "element");
      case GET_MAP, REMOVE_FIELD -> ofRead("key", "field");
      case PUT_FIELD -> ofRead("key", "field", "ttl");
    };
  }

  private static List<String> ofPage(String... own) {
    Stream<String> paging =
        Stream.of("limit", "reverse", "keys_only", "cursor", "snapshot", "tuples", "provisional");
    return ofRead(Stream.concat(Stream.of(own), paging).toArray(String[]::new));
  }

  private static List<String> ofRead(String... own) {
    return Stream.concat(
            Stream.of(own), Stream.of("level", "max_staleness", "quorum", "region", "timeout"))
        .toList();
  }

  /** Returns the headers that would change the request's meaning, but are not supported. */
  List<String> refusedHeaders() {
    return switch (this) {
      case OPENAPI, KEYSPACES, GET_KEYSPACE, INDEXES, GET_INDEX, GET, HEAD -> List.of();
      case PUT, DELETE -> List.of("Content-Range", "If-Unmodified-Since");
      case WATCH -> List.of("Capstan-Forward");
      case POLL_CONSUMER, FAIL_CONSUMER, LEAVE_CONSUMER -> conditionsAnd("Capstan-Forward");
      case SCAN, QUERY, GET_COUNTER, GET_SET, GET_MAP -> List.of("If-Match", "If-Unmodified-Since");
      case PUT_FIELD -> conditionsAnd("Content-Range");
      // A retry would also delete what was added or created after the first attempt.
      case DELETE_COUNTER, DROP_INDEX -> conditionsAnd("Idempotency-Key");
      case DROP_KEYSPACE -> conditionsAnd("Idempotency-Key", Incarnations.HEADER);
      case SESSION -> conditionsAnd("Capstan-Session");
      default -> List.of("If-Match", "If-None-Match", "If-Unmodified-Since");
    };
  }

  /** Returns true for the reads of rows that have no ETag, and so match no listed tag. */
  boolean isUntaggedRead() {
    return this == SCAN
        || this == QUERY
        || this == GET_COUNTER
        || this == GET_SET
        || this == GET_MAP;
  }

  private static List<String> conditionsAnd(String... headers) {
    return Stream.concat(
            Stream.of("If-Match", "If-None-Match", "If-Unmodified-Since"), Stream.of(headers))
        .toList();
  }

  /**
   * Returns the permission that is checked before the body is read. Each operation, and each change
   * of a keyspace, is authorized again.
   */
  Need need(String keyspace) {
    return switch (this) {
      case OPENAPI, SESSION, KEYSPACES, GET_KEYSPACE, ENSURE_KEYSPACE, DROP_KEYSPACE -> Need.KNOWN;
      case CREATE_INDEX, DROP_INDEX -> Need.KNOWN;
      case INDEXES, GET_INDEX, QUERY -> Need.of(Role.ROLE_READ, keyspace);
      case SCAN, GET, HEAD, BATCH, TRANSACT, WATCH, GET_COUNTER, GET_SET, GET_MAP ->
          Need.of(Role.ROLE_READ, keyspace);
      case POLL_CONSUMER, FAIL_CONSUMER, LEAVE_CONSUMER -> Need.of(Role.ROLE_READ, keyspace);
      default -> Need.of(Role.ROLE_WRITE, keyspace);
    };
  }

  /** Returns the operation label of a request that ends before it reaches the gateway. */
  KindCase operation() {
    return switch (this) {
      case OPENAPI, SESSION, KEYSPACES, GET_KEYSPACE, ENSURE_KEYSPACE, DROP_KEYSPACE, BATCH ->
          KindCase.KIND_NOT_SET;
      case INDEXES, GET_INDEX, CREATE_INDEX, DROP_INDEX -> KindCase.KIND_NOT_SET;
      case SCAN -> KindCase.SCAN;
      case QUERY -> KindCase.QUERY;
      case GET, HEAD, GET_COUNTER, GET_SET, GET_MAP -> KindCase.GET;
      case PUT, ADD_TO_COUNTER, ADD_ELEMENT, PUT_FIELD -> KindCase.PUT;
      case DELETE, DELETE_COUNTER, REMOVE_ELEMENT, REMOVE_FIELD -> KindCase.DELETE;
      case DELETE_RANGE -> KindCase.DELETE_RANGE;
      case INCREMENT -> KindCase.INCREMENT;
      case TOUCH -> KindCase.TOUCH;
      case TRANSACT, FAIL_CONSUMER, LEAVE_CONSUMER -> KindCase.TRANSACT;
      case WATCH, POLL_CONSUMER -> KindCase.READ_CHANGES;
    };
  }

  int bodyBytesMax() {
    return switch (this) {
      case PUT, PUT_FIELD -> Limits.VALUE_BYTES_MAX;
      case BATCH, TRANSACT -> RestApi.BODY_BYTES_MAX;
      case SESSION -> SessionRoute.BODY_BYTES_MAX;
      case POLL_CONSUMER, FAIL_CONSUMER, LEAVE_CONSUMER -> ConsumerRoutes.BODY_BYTES_MAX;
      case ENSURE_KEYSPACE, CREATE_INDEX -> SPECIFICATION_BYTES_MAX;
      default -> 0;
    };
  }

  /**
   * Returns true if the route looks up its keyspace in this node's metadata before the gateway
   * does.
   */
  boolean resolvesKeyspace() {
    return switch (this) {
      case OPENAPI, SESSION, KEYSPACES, ENSURE_KEYSPACE, DROP_KEYSPACE -> false;
      case INDEXES, GET_INDEX, CREATE_INDEX -> false;
      case GET, HEAD, PUT, DELETE, INCREMENT, TOUCH -> false;
      default -> true;
    };
  }

  boolean isInPlayground() {
    return switch (this) {
      case OPENAPI, KEYSPACES, SCAN, QUERY, GET, HEAD, PUT, DELETE -> true;
      default -> false;
    };
  }
}
