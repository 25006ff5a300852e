package io.capstan.server.frontend.rest.keyspaces;

import io.capstan.limits.Limits;
import io.capstan.protocol.FeedOptions;
import io.capstan.ring.ShardLayout;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Retention;

/** The JSON form of a keyspace, with its effective options. It is also a valid specification. */
public final class KeyspaceJson {
  private KeyspaceJson() {}

  public static void write(JsonWriter json, Keyspace keyspace) {
    KeyspaceOptions options = keyspace.getOptions();
    Retention history = keyspace.getHistory();
    int valueBytes = options.getMaxValueBytes();
    json.field("name", keyspace.getName())
        .field("mode", Json.word(keyspace.getMode()))
        .field("history", keyspace.hasHistory())
        .field("hash_tags", keyspace.getHashTags())
        .field("siblings", keyspace.getSiblings())
        .field("default_level", word(options.getDefaultLevel(), "session"))
        .field("max_value_bytes", valueBytes == 0 ? Limits.VALUE_BYTES_MAX : valueBytes);
    if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
      json.field("linearizable_register", keyspace.getLinearizableRegister())
          .field("read_quorum", word(options.getReadQuorum(), "majority"))
          .field("write_quorum", word(options.getWriteQuorum(), "majority"))
          .field("min_write", Math.max(1, options.getMinWrite()))
          .field("sync_interval_millis", options.getSyncIntervalMillis())
          .field("conflict_journal", options.getConflictJournal());
    } else {
      json.field("pinned", ShardLayout.isPinned(keyspace))
          .fieldIf(history.getMillis() > 0, "history_millis", history.getMillis())
          .fieldIf(history.getRevisions() > 0, "history_revisions", history.getRevisions())
          .fieldIf(
              FeedOptions.isOn(keyspace), "feed_millis", keyspace.getFeed().getRetentionMillis())
          .fieldIf(FeedOptions.isOn(keyspace), "feed_max_bytes", keyspace.getFeed().getMaxBytes());
    }
  }

  private static String word(Enum<?> constant, String unspecified) {
    return Json.word(constant).isEmpty() ? unspecified : Json.word(constant);
  }
}
