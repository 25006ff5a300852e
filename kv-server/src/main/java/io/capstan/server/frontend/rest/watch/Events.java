package io.capstan.server.frontend.rest.watch;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Change;
import io.capstan.v1.WatchPosition;
import java.util.List;

/** The encoding of Server-Sent Events. JSON escapes line breaks, so the data is always one line. */
final class Events {
  private static final ByteString END = ByteString.copyFromUtf8("\n");

  private Events() {}

  static ByteString marker(String name, WatchPosition position) {
    return event(name, position, json -> {});
  }

  static ByteString change(WatchPosition position, JsonWriter.Fields origin, List<Change> changes) {
    return event(
        "change",
        position,
        json -> json.include(origin).objects("changes", changes, Events::write));
  }

  static ByteString failure(Throwable cause) {
    return ByteString.copyFromUtf8("event: failure\ndata: ")
        .concat(Errors.of(cause, true).body())
        .concat(END);
  }

  /** Puts the id last, so that a client that saves ids line by line cannot skip a cut-off event. */
  private static ByteString event(String name, WatchPosition position, JsonWriter.Fields data) {
    return ByteString.copyFromUtf8("event: " + name + "\ndata: ")
        .concat(Json.line(data))
        .concat(ByteString.copyFromUtf8("id: " + Scalars.token(position.toByteString()) + "\n"))
        .concat(END);
  }

  private static void write(JsonWriter json, Change change) {
    json.field("op", change.hasAfter() ? "put" : "delete").bytes("key", change.getKey());
    if (change.hasAfter()) {
      json.bytes("value", change.getAfter().getValue());
    }
    Json.version(json, change.getVersion());
  }
}
