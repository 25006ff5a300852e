package io.capstan.server.frontend.rest.watch;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.KeyForm;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Change;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedTransaction;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.WatchPositions;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The encoding of Server-Sent Events. JSON escapes line breaks, so the data is always one line. */
public final class Events {
  private static final ByteString END = ByteString.copyFromUtf8("\n");

  private Events() {}

  static ByteString ready(WatchPosition position) {
    return event(
        "ready",
        position,
        json -> json.fieldIf(WatchPositions.isScanning(position), "scanning", true));
  }

  static ByteString marker(String name, WatchPosition position) {
    return event(name, position, json -> {});
  }

  static ByteString change(
      WatchPosition position,
      JsonWriter.Fields origin,
      KeyForm form,
      List<Change> changes,
      Optional<String> session) {
    return event(
        "change",
        position,
        json ->
            json.include(origin)
                .objects("changes", changes, (out, each) -> write(out, form, each))
                .optional("session", session.orElse(null)));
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

  /** Writes the fields of a change. */
  public static void write(JsonWriter json, KeyForm form, Change change) {
    form.write(json.field("op", change.hasAfter() ? "put" : "delete"), change.getKey());
    if (change.hasAfter()) {
      json.bytes("value", change.getAfter().getValue());
    }
    if (change.hasBefore()) {
      json.bytes("previous", change.getBefore().getValue());
    }
    json.fieldIf(change.getBeforeKnown(), "existed", change.hasBefore());
    Json.version(json, change.getVersion());
    if (change.hasEvent()) {
      details(json, change.getEvent());
    }
  }

  private static void details(JsonWriter json, FeedEvent event) {
    json.field("cause", Json.word(event.getCause()));
    if (event.getTimeMillis() != 0) {
      json.field("time", Instant.ofEpochMilli(event.getTimeMillis()).toString());
    }
    Json.expiry(json, event.getExpiresAtMillis());
    if (event.hasTransaction()) {
      FeedTransaction transaction = event.getTransaction();
      json.object(
          "transaction",
          fields ->
              fields
                  .field("id", Scalars.hex(transaction.getId()))
                  .field("writes", transaction.getWrites()));
    }
  }
}
