package io.capstan.backup.consumer;

import io.capstan.util.JsonWriter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The effect of a restore on one consumer.
 *
 * @param consumer under the names that it has afterward
 * @param text a predicate that explains the effect
 * @param store the restored keyspace that has the consumer, or null if the restore leaves it alone
 * @param move present if the consumer moves to a new feed
 */
record Outcome(
    StoredConsumer consumer,
    Kind kind,
    String text,
    @Nullable RestoredKeyspace store,
    @Nullable Move move) {

  enum Kind {
    CONTINUES,
    /** The consumer continues, but its effects may not match the restored rows. */
    DIVERGES,
    NEEDS_RESET
  }

  record Move(RestoredKeyspace source, UnhandledChanges changes) {}

  static Outcome needsReset(
      StoredConsumer consumer, @Nullable RestoredKeyspace store, String reason) {
    String text =
        "will fail with REVISION_COMPACTED, because %s; to reset it afterward, run: %s"
            .formatted(reason, consumer.resetCommand());
    return new Outcome(consumer, Kind.NEEDS_RESET, text, store, null);
  }

  @Override
  public String toString() {
    return consumer + " " + text;
  }

  void write(JsonWriter json) {
    json.field("consumer", consumer.id().name())
        .field("source", consumer.id().keyspace())
        .field("stored_in", consumer.store())
        .field("outcome", kind.name().toLowerCase(Locale.ROOT).replace('_', '-'))
        .field("message", toString());
  }
}
