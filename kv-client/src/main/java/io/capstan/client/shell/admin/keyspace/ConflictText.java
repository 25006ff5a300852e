package io.capstan.client.shell.admin.keyspace;

import com.google.protobuf.ByteString;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Conflict;
import io.capstan.v1.ConflictingWrite;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/** Text and JSON formatting of writes lost to last-write-wins conflicts. */
final class ConflictText {
  /** The maximum number of value bytes needed for one row of the table. */
  static final int VALUE_BYTES_MAX = 128;

  /** Hex digits of a version's type and timestamp: almost always enough to identify a write. */
  private static final int STAMP_DIGITS = 2 * (1 + Long.BYTES);

  private static final int CHARS_MAX = 32;
  private static final int UTF8_CHAR_BYTES_MAX = 4;

  private final Terminal terminal;
  private final InstantSource clusterClock;

  ConflictText(Terminal terminal, InstantSource clusterClock) {
    this.clusterClock = clusterClock;
    this.terminal = terminal;
  }

  /** Returns the write's version in hex, as {@code kv put} prints it. */
  static String version(ConflictingWrite write) {
    return Bytes.hex(write.getVersion().toByteArray());
  }

  void printTable(List<Conflict> conflicts) {
    var table = new Table("KEY", "LOST", "HOLDS", "LOST AT", "STAMP");
    for (Conflict conflict : conflicts) {
      table.row(
          Bytes.visible(conflict.getKey().toByteArray()),
          shortened(conflict.getLost()),
          shortened(conflict.getPresent()),
          time(conflict.getLostTo()),
          version(conflict.getLost()).substring(0, STAMP_DIGITS));
    }
    table.print(terminal.out());
  }

  /** Prints the current write and all lost writes of one key, with untruncated values. */
  void printAllOf(List<Conflict> conflicts) {
    ConflictingWrite present = conflicts.get(0).getPresent();
    print("holds", present);
    for (Conflict conflict : conflicts) {
      print("lost", conflict.getLost());
      line("lost at", time(conflict.getLostTo()));
      line("lost to", Bytes.hex(conflict.getLostTo().toByteArray()));
    }
  }

  private void print(String what, ConflictingWrite write) {
    line(what, value(write, Bytes.visible(write.getValue().toByteArray())));
    if (!write.getVersion().isEmpty()) {
      line("  version", version(write));
      line("  written at", time(write.getVersion()));
    }
  }

  private void line(String name, String text) {
    terminal.out().printf("%-14s%s%n", name, text);
  }

  /** Returns the truncated value, or a placeholder if the write is absent or a delete. */
  String shortened(ConflictingWrite write) {
    return value(write, truncate(Bytes.visible(wholeCharacters(write))));
  }

  private String value(ConflictingWrite write, String text) {
    if (write.getVersion().isEmpty()) {
      return "(nothing)";
    }
    if (write.getDeleted()) {
      return "(deleted)";
    }
    boolean expired =
        write.getExpiresAtMillis() != 0 && write.getExpiresAtMillis() <= clusterClock.millis();
    return expired ? text + " (expired)" : text;
  }

  /** Returns the value, without any partial UTF-8 character left at its end by truncation. */
  private static byte[] wholeCharacters(ConflictingWrite write) {
    ByteString value = write.getValue();
    if (value.size() < write.getValueBytes()) {
      for (int dropped = 0; dropped < UTF8_CHAR_BYTES_MAX && dropped < value.size(); dropped++) {
        byte[] bytes = value.substring(0, value.size() - dropped).toByteArray();
        if (Bytes.utf8(bytes).isPresent()) {
          return bytes;
        }
      }
    }
    return value.toByteArray();
  }

  private static String truncate(String text) {
    if (text.codePointCount(0, text.length()) <= CHARS_MAX) {
      return text;
    }
    return text.substring(0, text.offsetByCodePoints(0, CHARS_MAX - 1)) + "…";
  }

  private static String time(ByteString version) {
    return Version.parse(version.toByteArray()) instanceof Stamp stamp
        ? Instant.ofEpochMilli(stamp.time().millis()).toString()
        : "";
  }

  void printJson(Conflict conflict) {
    JsonWriter.print(
        terminal.out(),
        json -> {
          json.bytes("key", conflict.getKey());
          write(json, "lost", conflict.getLost());
          json.field("lost_at", time(conflict.getLostTo()))
              .field("lost_to", Bytes.hex(conflict.getLostTo().toByteArray()));
          if (conflict.hasPresent()) {
            write(json, "holds", conflict.getPresent());
          }
        });
  }

  private static void write(JsonWriter json, String name, ConflictingWrite write) {
    json.object(
        name,
        object -> {
          object.field("deleted", write.getDeleted());
          if (!write.getDeleted()) {
            object.bytes("value", write.getValue());
          }
          object.field("version", version(write)).field("written_at", time(write.getVersion()));
          if (write.getExpiresAtMillis() != 0) {
            object.field("expires_at", Instant.ofEpochMilli(write.getExpiresAtMillis()).toString());
          }
        });
  }
}
