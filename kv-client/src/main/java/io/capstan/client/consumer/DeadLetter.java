package io.capstan.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.TransactionContext;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.FailedChange;
import io.capstan.v1.Change;
import io.capstan.v1.FeedEvent;
import java.time.Instant;
import java.util.Base64;
import java.util.Locale;
import java.util.StringJoiner;

/**
 * A failed change as it is stored in a dead-letter keyspace. The key is within the description, and
 * each value has its own row, because each can be as large as its limit allows:
 *
 * <pre>
 *   SOURCE/CONSUMER/change/ID   a JSON object with the key, cause, time, expiry and error
 *   SOURCE/CONSUMER/value/ID    the value as it was stored, unless the row was removed
 *   SOURCE/CONSUMER/previous/ID the previous value, if the consumer reads it and there was one
 * </pre>
 */
public record DeadLetter(String keyspace, ConsumerId consumer, FailedChange failed, Change change) {
  /** Throws unless a consumer can write dead letters to a keyspace. Changes no row of a letter. */
  public static void checkWritable(CapstanClient client, String keyspace, ConsumerId consumer) {
    client.transact(tx -> tx.delete(keyspace, key(consumer, "change", "").getBytes(UTF_8)));
  }

  /** Returns the key of the description. */
  public String key() {
    return key(consumer, "change", failed.id());
  }

  private static String key(ConsumerId consumer, String kind, String id) {
    return String.join("/", consumer.keyspace(), consumer.name(), kind, id);
  }

  void write(TransactionContext tx) {
    tx.put(keyspace, key().getBytes(UTF_8), description().getBytes(UTF_8));
    if (change.hasAfter()) {
      tx.put(
          keyspace,
          key(consumer, "value", failed.id()).getBytes(UTF_8),
          change.getAfter().getValue().toByteArray());
    }
    if (change.hasBefore()) {
      tx.put(
          keyspace,
          key(consumer, "previous", failed.id()).getBytes(UTF_8),
          change.getBefore().getValue().toByteArray());
    }
  }

  /** Uses no JSON library, because capstan-client's jar has none. */
  private String description() {
    FeedEvent event = change.getEvent();
    ByteString key = change.getKey();
    StringJoiner json = new StringJoiner(",", "{", "}");
    json.add(
        key.isValidUtf8()
            ? field("key", key.toStringUtf8())
            : field("key_base64", Base64.getEncoder().encodeToString(key.toByteArray())));
    json.add(
        field("cause", event.getCause().name().replace("CAUSE_", "").toLowerCase(Locale.ROOT)));
    if (event.getTimeMillis() != 0) {
      json.add(field("time", Instant.ofEpochMilli(event.getTimeMillis()).toString()));
    }
    if (event.getExpiresAtMillis() != 0) {
      json.add(field("expires_at", Instant.ofEpochMilli(event.getExpiresAtMillis()).toString()));
    }
    if (change.getBeforeKnown()) {
      json.add("\"existed\":" + change.hasBefore());
    }
    return json.add(field("error", failed.error())).toString();
  }

  private static String field(String name, String text) {
    StringBuilder json = new StringBuilder("\"" + name + "\":\"");
    for (int i = 0; i < text.length(); i++) {
      char each = text.charAt(i);
      if (Character.isISOControl(each)) {
        json.append("\\u%04x".formatted((int) each));
      } else {
        json.append(each == '"' || each == '\\' ? "\\" : "").append(each);
      }
    }
    return json.append('"').toString();
  }
}
