package io.capstan.server.frontend.rest.consumers;

import com.google.protobuf.ByteString;
import io.capstan.consumer.ConsumerId;
import io.capstan.limits.Limits;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.v1.KeyRange;
import io.capstan.v1.WatchRequest;
import java.time.Duration;
import java.util.List;

/**
 * The options of a poll.
 *
 * @param limit the most changes to return, or 0 for a heartbeat
 * @param atLeastOnce whether the handler's effects can precede the stored bookmark
 * @param previous whether changes include their previous values
 */
record PollRequest(
    ConsumerId id,
    String instance,
    Duration instanceTimeout,
    String store,
    boolean create,
    WatchRequest.Start start,
    KeyRange keys,
    int limit,
    Duration waitMax,
    boolean atLeastOnce,
    boolean previous) {
  private static final List<String> FIELDS =
      List.of(
          "instance",
          "instance_timeout",
          "stored_in",
          "create",
          "from",
          "prefix",
          "prefix_base64",
          "limit",
          "wait",
          "at_least_once",
          "previous");

  PollRequest {
    Errors.require(
        instanceTimeout.compareTo(Duration.ofSeconds(1)) >= 0
            && instanceTimeout.compareTo(Duration.ofHours(1)) <= 0,
        "instance_timeout must be from 1s to 1h");
    Errors.require(!waitMax.isNegative(), "wait must not be negative");
  }

  static PollRequest parse(ConsumerId id, ByteString json) {
    ConsumerBody body = new ConsumerBody(json, FIELDS);
    return new PollRequest(
        id,
        body.instance(),
        body.duration("instance_timeout", Duration.ofSeconds(10)),
        body.store(id),
        body.flag("create", true),
        start(body.text("from").orElse("now")),
        body.keys(),
        (int) Scalars.integer("limit", body.text("limit").orElse("100"), 0, Limits.SCAN_ROWS_MAX),
        body.duration("wait", Duration.ofSeconds(2)),
        body.flag("at_least_once", false),
        body.flag("previous", false));
  }

  private static WatchRequest.Start start(String from) {
    return switch (from) {
      case "now" -> WatchRequest.Start.START_NOW;
      case "oldest" -> WatchRequest.Start.START_OLDEST;
      case "scan" -> WatchRequest.Start.START_SCAN;
      default -> throw Scalars.invalid("from", from, "expected now, oldest or scan");
    };
  }
}
