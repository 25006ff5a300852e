package io.capstan.client.shell.data;

import com.google.protobuf.ByteString;
import io.capstan.client.shell.output.Bytes;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Change;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.WatchPositions;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.HexFormat;
import java.util.Locale;
import java.util.StringJoiner;

/** The text and JSON forms of the changes that {@code kv watch} prints. */
final class ChangeLines {
  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  private ChangeLines() {}

  static String text(Change change, boolean withPrevious) {
    FeedEvent event = change.getEvent();
    StringJoiner line = new StringJoiner("\t", "", "\n");
    line.add(firstColumn(change))
        .add(cause(change))
        .add(Bytes.visible(change.getKey().toByteArray()));
    if (change.hasAfter() || event.hasTransaction() || withPrevious) {
      line.add(Bytes.visible(change.getAfter().getValue().toByteArray()));
    }
    if (withPrevious) {
      line.add(previous(change));
    }
    if (event.hasTransaction()) {
      line.add(hex(event.getTransaction().getId()));
    }
    return line.toString();
  }

  private static String previous(Change change) {
    if (change.hasBefore()) {
      return "was " + Bytes.visible(change.getBefore().getValue().toByteArray());
    }
    return change.getBeforeKnown() ? "new" : "unknown";
  }

  private static String firstColumn(Change change) {
    if (change.getRevision() > 0) {
      return Long.toString(change.getRevision());
    }
    if (!change.hasEvent()) {
      return hex(change.getVersion());
    }
    return change.getEvent().getTimeMillis() == 0 ? "-" : time(change.getEvent().getTimeMillis());
  }

  static void json(JsonWriter json, int shard, Change change, WatchPosition after) {
    if (shard >= 0) {
      json.field("shard", shard).field("revision", change.getRevision());
    }
    json.fieldIf(!change.getVersion().isEmpty(), "version", hex(change.getVersion()));
    json.field("change", change.hasAfter() ? "put" : "delete").bytes("key", change.getKey());
    if (change.hasAfter()) {
      json.bytes("value", change.getAfter().getValue());
    }
    if (change.hasBefore()) {
      json.bytes("previous", change.getBefore().getValue());
    }
    json.fieldIf(change.getBeforeKnown(), "existed", change.hasBefore());
    FeedEvent event = change.getEvent();
    json.field("cause", cause(change))
        .fieldIf(event.getTimeMillis() != 0, "time", time(event.getTimeMillis()))
        .fieldIf(event.getExpiresAtMillis() != 0, "expires_at", time(event.getExpiresAtMillis()));
    if (event.hasTransaction()) {
      json.object(
          "transaction",
          fields ->
              fields
                  .field("id", hex(event.getTransaction().getId()))
                  .field("writes", event.getTransaction().getWrites()));
    }
    json.field("bookmark", WatchPositions.format(after));
  }

  private static String cause(Change change) {
    return switch (change.getEvent().getCause()) {
      case CAUSE_EXPIRY -> "expiry";
      case CAUSE_TOUCH -> "touch";
      case CAUSE_EXISTING -> "existing";
      default -> change.hasAfter() ? "put" : "delete";
    };
  }

  private static String time(long millis) {
    return TIME.format(Instant.ofEpochMilli(millis));
  }

  private static String hex(ByteString bytes) {
    return HexFormat.of().formatHex(bytes.toByteArray());
  }
}
