package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.ClosedKeyspaces;
import io.capstan.client.shell.output.Table;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.FeedOptions;
import io.capstan.protocol.KeyspaceComparison;
import io.capstan.ring.ShardLayout;
import io.capstan.util.JsonWriter;
import io.capstan.util.Spelling;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Quorum;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Table and JSON formatting of keyspaces. */
final class KeyspaceText {
  private KeyspaceText() {}

  static void print(Terminal terminal, boolean json, List<Keyspace> keyspaces) {
    print(terminal, json, keyspaces, Map.of());
  }

  /** Prints the keyspaces, with their sizes if any are given. */
  static void print(
      Terminal terminal, boolean json, List<Keyspace> keyspaces, Map<String, KeyspaceSpace> sizes) {
    if (json) {
      keyspaces.forEach(keyspace -> printJson(terminal, keyspace, sizes.get(keyspace.getName())));
      return;
    }
    List<String> headings =
        new ArrayList<>(
            List.of(
                "KEYSPACE", "MODE", "DEFAULT LEVEL", "MAX VALUE BYTES", "QUORUMS", "INCARNATION"));
    if (!sizes.isEmpty()) {
      headings.addAll(List.of("LIVE", "RECLAIMABLE"));
    }
    var table = new Table(headings.toArray(String[]::new));
    for (Keyspace keyspace : keyspaces) {
      List<Object> cells = new ArrayList<>(settings(keyspace));
      if (!sizes.isEmpty()) {
        KeyspaceSpace size =
            sizes.getOrDefault(keyspace.getName(), KeyspaceSpace.getDefaultInstance());
        cells.add(
            ByteSizes.text(size.getLiveBytes())
                + (FeedOptions.isOn(keyspace)
                    ? " (feed " + ByteSizes.text(size.getFeedBytes()) + ")"
                    : ""));
        cells.add(ByteSizes.text(size.getReclaimableBytes()));
      }
      table.row(cells.toArray());
    }
    table.print(terminal.out());
    ClosedKeyspaces.warn(terminal, keyspaces);
  }

  private static List<Object> settings(Keyspace keyspace) {
    return List.of(
        keyspace.getName(),
        mode(keyspace.getMode())
            + (keyspace.getHashTags() ? ", tags" : "")
            + (keyspace.getPinned() ? ", pinned" : "")
            + (keyspace.getLinearizableRegister() ? ", registers" : "")
            + (keyspace.getSiblings() ? ", siblings" : "")
            + (keyspace.hasHistory()
                ? ", history " + KeyspaceComparison.text(keyspace.getHistory())
                : "")
            + feed(keyspace)
            + journal(keyspace.getOptions().getConflictJournal()),
        level(keyspace.getOptions().getDefaultLevel()),
        maxValueBytes(keyspace),
        quorums(keyspace),
        keyspace.getIncarnation());
  }

  /** Returns the named keyspace, or throws KEYSPACE_UNKNOWN and suggests a similar name. */
  static Keyspace require(ClusterView view, String name) {
    return view.keyspace(name)
        .orElseThrow(
            () -> {
              List<String> names = view.keyspaces().stream().map(Keyspace::getName).toList();
              String suggestion =
                  Spelling.nearest(name, names)
                      .map(similar -> "; did you mean \"" + similar + "\"?")
                      .orElse("");
              return CapstanException.of(
                  Failure.KEYSPACE_UNKNOWN, "there is no keyspace \"" + name + "\"" + suggestion);
            });
  }

  private static String feed(Keyspace keyspace) {
    FeedSettings feed = keyspace.getFeed();
    return FeedOptions.isOn(keyspace)
        ? ", feed %s up to %s"
            .formatted(
                FeedOptions.retentionText(feed.getRetentionMillis()),
                FeedOptions.bytesText(feed.getMaxBytes()))
        : "";
  }

  private static String journal(int conflicts) {
    return conflicts == 0 ? "" : ", journal of " + conflicts;
  }

  private static void printJson(
      Terminal terminal, Keyspace keyspace, @Nullable KeyspaceSpace size) {
    JsonWriter.print(
        terminal.out(),
        json -> {
          json.field("keyspace", keyspace.getName())
              .field("mode", mode(keyspace.getMode()))
              .field("default_level", level(keyspace.getOptions().getDefaultLevel()))
              .field("max_value_bytes", keyspace.getOptions().getMaxValueBytes());
          if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
            json.field("read_quorum", quorum(keyspace.getOptions().getReadQuorum()))
                .field("write_quorum", quorum(keyspace.getOptions().getWriteQuorum()))
                .field("min_write", Math.max(1, keyspace.getOptions().getMinWrite()))
                .field("sync_interval_millis", keyspace.getOptions().getSyncIntervalMillis())
                .field("linearizable_register", keyspace.getLinearizableRegister())
                .field("siblings", keyspace.getSiblings())
                .field("conflict_journal", keyspace.getOptions().getConflictJournal());
          }
          json.field("hash_tags", keyspace.getHashTags());
          if (keyspace.getMode() == Mode.MODE_STRONG) {
            json.field("pinned", ShardLayout.isPinned(keyspace));
          }
          if (keyspace.hasHistory()) {
            json.field("history", KeyspaceComparison.text(keyspace.getHistory()));
          }
          if (FeedOptions.isOn(keyspace)) {
            json.field("feed_millis", keyspace.getFeed().getRetentionMillis())
                .field("feed_max_bytes", keyspace.getFeed().getMaxBytes());
          }
          if (keyspace.hasLoad()) {
            json.field("restoring_from", keyspace.getLoad().getSource());
          }
          json.field("incarnation", keyspace.getIncarnation());
          if (size != null) {
            json.field("live_bytes", size.getLiveBytes())
                .field("reclaimable_bytes", size.getReclaimableBytes())
                .fieldIf(FeedOptions.isOn(keyspace), "feed_bytes", size.getFeedBytes());
          }
        });
  }

  private static String quorums(Keyspace keyspace) {
    return keyspace.getMode() == Mode.MODE_EVENTUAL
        ? "R "
            + quorum(keyspace.getOptions().getReadQuorum())
            + ", W "
            + quorum(keyspace.getOptions().getWriteQuorum())
        : "-";
  }

  private static String quorum(Quorum quorum) {
    return quorum == Quorum.QUORUM_UNSPECIFIED
        ? "majority"
        : quorum.name().replace("QUORUM_", "").replace('_', '-').toLowerCase(Locale.ROOT);
  }

  private static String mode(Mode mode) {
    return mode.name().replace("MODE_", "").toLowerCase(Locale.ROOT);
  }

  private static String level(Level level) {
    return level == Level.LEVEL_UNSPECIFIED
        ? "session"
        : level.name().replace("LEVEL_", "").toLowerCase(Locale.ROOT);
  }

  private static String maxValueBytes(Keyspace keyspace) {
    int bytes = keyspace.getOptions().getMaxValueBytes();
    return bytes == 0 ? "the cluster's" : Integer.toString(bytes);
  }
}
