package io.capstan.server.frontend.rest.watch;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.server.config.HttpConfig;
import io.capstan.server.coordinator.gateway.KeyspaceWatch;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.server.security.Need;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Role;
import io.capstan.v1.WatchPosition;
import io.capstan.v1.WatchRequest;
import io.capstan.watch.WatchPositions;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** The opening of watches, within the node's limit. Thread-safe. */
public final class WatchRoute {
  // X-Accel-Buffering tells nginx to pass each event on immediately.
  static final Map<String, String> HEADERS =
      Map.of("Content-Type", "text/event-stream; charset=utf-8", "X-Accel-Buffering", "no");

  private final HttpConfig config;
  private final BulkWork work;
  private final AtomicInteger open = new AtomicInteger();

  public WatchRoute(HttpConfig config, BulkWork work) {
    this.config = config;
    this.work = work;
  }

  public CompletionStage<WebResponse> serve(Call call) {
    Keyspace keyspace = call.keyspace();
    Need need = Need.of(Role.ROLE_READ, keyspace.getName());
    if (open.incrementAndGet() > config.watchers()) {
      open.decrementAndGet();
      throw CapstanException.of(
          Failure.OVERLOADED,
          "this node serves %d watches, the limit set by http-watchers; try another node"
              .formatted(config.watchers()));
    }
    long headroom = config.memoryBytes() / 4; // Stalled watchers must not block other requests.
    return completedFuture(call)
        .thenCompose(it -> openWatch(it, keyspace))
        .thenApply(
            watch -> new WatchStream(call, need, watch, work, headroom, open::decrementAndGet))
        .whenComplete((stream, failure) -> open.addAndGet(failure == null ? 0 : -1))
        .thenApply(stream -> WebResponse.streaming(200, HEADERS, stream));
  }

  private CompletionStage<KeyspaceWatch> openWatch(Call call, Keyspace keyspace) {
    WatchRequest request =
        WatchRequest.newBuilder()
            .setKeyspace(keyspace.getName())
            .setKeys(keys(call.query))
            .setBookmark(eventId(call).map(WatchRoute::bookmark).orElse(""))
            .setRevision(call.query.integer("revision", 1, Long.MAX_VALUE, 0))
            .setStart(start(call.query))
            .setWantBefore(call.query.flag("previous"))
            .build();
    var options = new KeyspaceWatch.EventualOptions(call.region(), this::rememberedBytesMax);
    return call.backend.gateway().watch(call.caller, request, call.timeout, options);
  }

  /** Returns one watch's share of the memory for suppressing duplicates. */
  private long rememberedBytesMax() {
    return config.memoryBytes() / 2 / Math.max(1, open.get());
  }

  private static KeyRange keys(Query query) {
    boolean bounded = query.has("start") || query.has("end");
    Errors.require(
        Stream.of(query.has("key"), query.has("prefix"), bounded).filter(given -> given).count()
            <= 1,
        "a watch takes either key, or prefix, or start and end");
    Stream.of("prefix", "start", "end")
        .map(query::bytes)
        .filter(bound -> !bound.isEmpty())
        .forEach(bound -> Limits.checkKey(bound.size()));
    if (query.has("key")) {
      Limits.checkKey(query.bytes("key").size());
      return KeyRanges.one(query.bytes("key"));
    }
    KeyRange range =
        KeyRange.newBuilder().setStart(query.bytes("start")).setEnd(query.bytes("end")).build();
    Errors.require(KeyRanges.contains(range, range.getStart()), "start must be less than end");
    return bounded ? range : KeyRanges.prefix(query.bytes("prefix"));
  }

  private static WatchRequest.Start start(Query query) {
    return switch (query.text("from")) {
      case "", "now" -> WatchRequest.Start.START_NOW;
      case "oldest" -> WatchRequest.Start.START_OLDEST;
      case "scan" -> WatchRequest.Start.START_SCAN;
      default -> throw Scalars.invalid("from", query.text("from"), "expected now, oldest or scan");
    };
  }

  private static Optional<String> eventId(Call call) {
    String after = call.query.text("after");
    Errors.require(
        after.isEmpty() || !call.query.has("revision"), "after and revision exclude each other");
    return Stream.of(Call.onlyHeader(call.request, "Last-Event-ID").orElse(""), after)
        .filter(id -> !id.isEmpty())
        .findFirst();
  }

  private static String bookmark(String id) {
    try {
      String bookmark =
          WatchPositions.format(WatchPosition.parseFrom(Scalars.base64("the event id", id)));
      if (bookmark.isEmpty()) {
        throw malformed(id); // Without a bookmark, the watch would start at the present.
      }
      return bookmark;
    } catch (InvalidProtocolBufferException e) {
      throw malformed(id);
    }
  }

  private static CapstanException malformed(String id) {
    return Scalars.invalid("the event id", id, "send it exactly as it was received");
  }
}
