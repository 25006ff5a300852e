package io.capstan.server.frontend.console;

import static io.capstan.protocol.KeyspaceOption.CONFLICT_JOURNAL;
import static io.capstan.protocol.KeyspaceOption.FEED;
import static io.capstan.protocol.KeyspaceOption.FEED_BYTES;
import static io.capstan.protocol.KeyspaceOption.HASH_TAGS;
import static io.capstan.protocol.KeyspaceOption.HISTORY;
import static io.capstan.protocol.KeyspaceOption.LINEARIZABLE_REGISTER;
import static io.capstan.protocol.KeyspaceOption.MIN_WRITE;
import static io.capstan.protocol.KeyspaceOption.PINNED;
import static io.capstan.protocol.KeyspaceOption.READ_QUORUM;
import static io.capstan.protocol.KeyspaceOption.SIBLINGS;
import static io.capstan.protocol.KeyspaceOption.SYNC_INTERVAL;
import static io.capstan.protocol.KeyspaceOption.WRITE_QUORUM;

import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.protocol.KeyspaceOption;
import io.capstan.protocol.OptionType;
import io.capstan.protocol.OptionValues;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Retention;
import java.util.List;
import java.util.Locale;

/** The options that the console lists for a keyspace. The page formats their values. */
final class OptionNotes {
  private static final List<KeyspaceOption> ORDER =
      KeyspaceOption.startingWith(
          HASH_TAGS,
          HISTORY,
          PINNED,
          FEED,
          FEED_BYTES,
          SIBLINGS,
          LINEARIZABLE_REGISTER,
          READ_QUORUM,
          WRITE_QUORUM,
          MIN_WRITE,
          SYNC_INTERVAL,
          CONFLICT_JOURNAL);

  /** A label in which %s stands for the value. */
  private record Note(String label, OptionType type, Object value) {
    void write(JsonWriter json) {
      json.field("label", label)
          .field("type", type.name().toLowerCase(Locale.ROOT))
          .scalar("value", value);
    }
  }

  private OptionNotes() {}

  static void write(JsonWriter json, Keyspace keyspace) {
    KeyspaceDefinition definition = KeyspaceDefinition.of(keyspace);
    List<Note> notes =
        ORDER.stream()
            .filter(option -> !option.label().isEmpty() && option.appliesTo(keyspace))
            .filter(option -> isNotable(option, definition))
            .map(option ->
                option == HISTORY ? note(keyspace.getHistory()) : note(option, definition))
            .toList();
    json.objects("options", notes, (item, note) -> note.write(item));
  }

  private static boolean isNotable(KeyspaceOption option, KeyspaceDefinition definition) {
    if (option == PINNED && definition.permanent().hasHistory()) {
      return false;
    }
    return option == FEED_BYTES
        || option.type() == OptionType.QUORUM
        || OptionValues.effective(option, definition) != option.byDefault();
  }

  private static Note note(KeyspaceOption option, KeyspaceDefinition definition) {
    OptionType type = option.type();
    return new Note(option.label(), type, type.json(OptionValues.effective(option, definition)));
  }

  private static Note note(Retention history) {
    if (history.getMillis() > 0) {
      return new Note(HISTORY.label(), OptionType.PERIOD, history.getMillis());
    }
    return history.getRevisions() > 0
        ? new Note(HISTORY.label() + " revisions", OptionType.COUNT, history.getRevisions())
        : new Note("full history", OptionType.SWITCH, true);
  }
}
