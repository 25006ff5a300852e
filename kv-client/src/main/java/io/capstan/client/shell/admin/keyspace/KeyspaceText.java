package io.capstan.client.shell.admin.keyspace;

import static io.capstan.protocol.KeyspaceOption.CONFLICT_JOURNAL;
import static io.capstan.protocol.KeyspaceOption.DEFAULT_LEVEL;
import static io.capstan.protocol.KeyspaceOption.FEED;
import static io.capstan.protocol.KeyspaceOption.FEED_BYTES;
import static io.capstan.protocol.KeyspaceOption.HASH_TAGS;
import static io.capstan.protocol.KeyspaceOption.HISTORY;
import static io.capstan.protocol.KeyspaceOption.LINEARIZABLE_REGISTER;
import static io.capstan.protocol.KeyspaceOption.MAX_VALUE_BYTES;
import static io.capstan.protocol.KeyspaceOption.MIN_WRITE;
import static io.capstan.protocol.KeyspaceOption.MODE;
import static io.capstan.protocol.KeyspaceOption.PINNED;
import static io.capstan.protocol.KeyspaceOption.READ_QUORUM;
import static io.capstan.protocol.KeyspaceOption.SIBLINGS;
import static io.capstan.protocol.KeyspaceOption.SYNC_INTERVAL;
import static io.capstan.protocol.KeyspaceOption.WRITE_QUORUM;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.conversion.ConversionText;
import io.capstan.client.shell.admin.index.IndexText;
import io.capstan.client.shell.output.ClosedKeyspaces;
import io.capstan.client.shell.output.Table;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.ConversionJson;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.protocol.KeyspaceOption;
import io.capstan.protocol.OptionValues;
import io.capstan.protocol.SizeLimits;
import io.capstan.ring.KeyspaceSize;
import io.capstan.util.JsonWriter;
import io.capstan.util.Spelling;
import io.capstan.v1.Conversion;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Table and JSON formatting of keyspaces. */
final class KeyspaceText {
  private static final List<KeyspaceOption> NOTES =
      KeyspaceOption.startingWith(
          HASH_TAGS, PINNED, LINEARIZABLE_REGISTER, SIBLINGS, HISTORY, FEED);
  private static final List<KeyspaceOption> JSON_FIELDS =
      KeyspaceOption.startingWith(
          MODE,
          DEFAULT_LEVEL,
          MAX_VALUE_BYTES,
          READ_QUORUM,
          WRITE_QUORUM,
          MIN_WRITE,
          SYNC_INTERVAL,
          LINEARIZABLE_REGISTER,
          SIBLINGS,
          CONFLICT_JOURNAL,
          HASH_TAGS,
          PINNED);

  private KeyspaceText() {}

  static void print(Terminal terminal, boolean json, List<Keyspace> keyspaces) {
    print(terminal, json, keyspaces, Map.of());
  }

  /** Prints the keyspaces, with their sizes if any are given. */
  static void print(
      Terminal terminal, boolean json, List<Keyspace> keyspaces, Map<String, KeyspaceSize> sizes) {
    if (json) {
      keyspaces.forEach(keyspace -> printJson(terminal, keyspace, sizes.get(keyspace.getName())));
      return;
    }
    List<String> headings =
        new ArrayList<>(
            List.of(
                "KEYSPACE", "MODE", "DEFAULT LEVEL", "MAX VALUE BYTES", "QUORUMS", "INCARNATION"));
    if (!sizes.isEmpty()) {
      headings.addAll(KeyspaceSizes.HEADINGS);
    }
    var table = new Table(headings.toArray(String[]::new));
    for (Keyspace keyspace : keyspaces) {
      List<Object> cells = new ArrayList<>(settings(keyspace));
      KeyspaceSize size = sizes.get(keyspace.getName());
      if (size != null) {
        cells.addAll(KeyspaceSizes.cells(keyspace, size));
      }
      table.row(cells.toArray());
    }
    table.print(terminal.out());
    ClosedKeyspaces.warn(terminal, keyspaces);
    keyspaces.stream()
        .filter(keyspace -> keyspace.getConversion().getState() == Conversion.State.STATE_FAILED)
        .forEach(keyspace -> terminal.warn(ConversionText.failure(keyspace)));
  }

  private static List<Object> settings(Keyspace keyspace) {
    KeyspaceDefinition definition = KeyspaceDefinition.of(keyspace);
    return List.of(
        keyspace.getName(),
        OptionValues.text(MODE, definition) + notes(keyspace, definition),
        OptionValues.text(DEFAULT_LEVEL, definition),
        maxValueBytes(keyspace),
        keyspace.getMode() == Mode.MODE_EVENTUAL ? quorums(definition) : "-",
        keyspace.getIncarnation());
  }

  /** Lists the options that are set and have no column, each after a comma. */
  private static String notes(Keyspace keyspace, KeyspaceDefinition definition) {
    var notes = new StringBuilder();
    for (KeyspaceOption option : NOTES) {
      if (!option.shortLabel().isEmpty() && OptionValues.stored(option, keyspace) != 0) {
        String value =
            option == KeyspaceOption.MAX_BYTES
                ? SizeLimits.limitText(keyspace)
                : OptionValues.text(option, definition);
        notes.append(", ").append(option.shortLabel().formatted(value));
        if (option == FEED) {
          notes.append(" up to ").append(OptionValues.text(FEED_BYTES, definition));
        }
      }
    }
    int indexes = keyspace.getIndexes().getIndexesCount();
    if (indexes > 0) {
      notes.append(", ").append(indexes).append(indexes == 1 ? " index" : " indexes");
    }
    if (keyspace.hasConversion()) {
      notes.append(", ").append(ConversionText.note(keyspace.getConversion()));
    }
    return notes + (keyspace.getOverLimit() ? ", over limit" : "");
  }

  /** Returns the named keyspace, or throws KEYSPACE_UNKNOWN and suggests a similar name. */
  static Keyspace require(ClusterView view, String name) {
    return view.keyspace(name)
        .orElseThrow(() -> {
          List<String> names = view.keyspaces().stream().map(Keyspace::getName).toList();
          String suggestion =
              Spelling.nearest(name, names)
                  .map(similar -> "; did you mean \"" + similar + "\"?")
                  .orElse("");
          return CapstanException.of(
              Failure.KEYSPACE_UNKNOWN, "there is no keyspace \"" + name + "\"" + suggestion);
        });
  }

  private static void printJson(Terminal terminal, Keyspace keyspace, @Nullable KeyspaceSize size) {
    JsonWriter.print(
        terminal.out(),
        json -> {
          json.field("keyspace", keyspace.getName());
          writeOptions(json, keyspace);
          if (keyspace.hasLoad()) {
            json.field("restoring_from", keyspace.getLoad().getSource());
          }
          if (keyspace.getIndexes().getIndexesCount() > 0) {
            IndexText.writeDefinitions(json, keyspace.getIndexes().getIndexesList());
          }
          json.fieldIf(keyspace.getOverLimit(), "over_limit", true);
          ConversionJson.write(json, keyspace);
          json.field("incarnation", keyspace.getIncarnation());
          if (size != null) {
            KeyspaceSizes.writeJson(json, keyspace, size);
          }
        });
  }

  private static void writeOptions(JsonWriter json, Keyspace keyspace) {
    KeyspaceDefinition definition = KeyspaceDefinition.of(keyspace);
    for (KeyspaceOption option : JSON_FIELDS) {
      if (option == HISTORY) {
        json.fieldIf(keyspace.hasHistory(), "history", OptionValues.text(option, definition));
      } else if (option == MAX_VALUE_BYTES) {
        json.field(option.jsonName(), OptionValues.stored(option, keyspace));
      } else if (option.appliesTo(keyspace)) {
        json.scalar(
            option.jsonName(), option.type().json(OptionValues.effective(option, definition)));
      }
    }
  }

  private static String quorums(KeyspaceDefinition definition) {
    return "R %s, W %s"
        .formatted(
            OptionValues.text(READ_QUORUM, definition),
            OptionValues.text(WRITE_QUORUM, definition));
  }

  private static String maxValueBytes(Keyspace keyspace) {
    int bytes = keyspace.getOptions().getMaxValueBytes();
    return bytes == 0 ? "the cluster's" : Integer.toString(bytes);
  }
}
