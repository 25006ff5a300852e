package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.TextFormat;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredCheckpoint;
import io.capstan.backup.v1.StoredFile;
import io.capstan.client.routing.ClusterView;
import io.capstan.protocol.EventualTags;
import io.capstan.protocol.FeedOptions;
import io.capstan.ring.KeyspaceIncarnations;
import io.capstan.util.Sha256;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The manifest file format: Protocol Buffers text, followed by a line with its SHA-256 hash. */
final class Manifests {
  /** The format for a cluster whose shards have never been split or merged. */
  static final int FORMAT = 1;

  /** The format in which a checkpoint may contain rows that belong to another shard. */
  private static final int FORMAT_WITH_SPLITS = 2;

  /**
   * Format 2 with EVENTUAL hash tags, change feeds or regions. Earlier releases can neither restore
   * such a backup nor expire it.
   */
  private static final int FORMAT_WITH_FEEDS = 3;

  /**
   * Format 3 with secondary indexes or previous values, which release 4 would silently leave out of
   * a restore.
   */
  private static final int LATEST_FORMAT = 4;

  private static final String HASH = "# sha256 ";
  private static final Pattern PLAIN_NAME = Pattern.compile("\\w[\\w.-]*");
  private static final Pattern NUMBERED_POLICY = Pattern.compile("\n  16: \\{([^}]*)");
  private static final Pattern NUMBERED_REGION = Pattern.compile("\n  17: \\{\n    1: (\"[^}]*)");
  private static final Pattern NUMBERED_INDEXES = Pattern.compile("(?s)\n    48: \\{(.*?)\n    }");

  private Manifests() {}

  static int formatOf(ClusterView cluster) {
    if (cluster.keyspaces().stream()
        .anyMatch(
            each -> each.getIndexes().getIndexesCount() > 0 || each.getFeed().getPrevious())) {
      return LATEST_FORMAT;
    }
    if (!cluster.regions().isEmpty()
        || cluster.keyspaces().stream()
            .anyMatch(each ->
                KeyspaceIncarnations.hasEventualTags(each.getIncarnation())
                    || FeedOptions.isOn(each))) {
      return FORMAT_WITH_FEEDS;
    }
    return cluster.layout().hasChanged() ? FORMAT_WITH_SPLITS : FORMAT;
  }

  /** Returns the name and incarnation of a backup's cluster, because names can be reused. */
  static String cluster(BackupManifest backup) {
    return cluster(new ClusterView(backup.getCluster()));
  }

  static String cluster(ClusterView cluster) {
    return "%s/%016x".formatted(cluster.clusterId(), cluster.incarnation());
  }

  static byte[] toBytes(BackupManifest manifest) {
    byte[] text = TextFormat.printer().printToString(manifest).getBytes(UTF_8);
    byte[] last = (HASH + Sha256.hex(text) + "\n").getBytes(UTF_8);
    byte[] all = new byte[text.length + last.length];
    System.arraycopy(text, 0, all, 0, text.length);
    System.arraycopy(last, 0, all, text.length, last.length);
    return all;
  }

  /** Parses the output of {@link #toBytes}. Throws if it is corrupt or from a later format. */
  static BackupManifest parse(byte[] bytes) throws IOException {
    String all = new String(bytes, UTF_8);
    int last = all.lastIndexOf(HASH);
    if (last < 0) {
      throw new IOException("its trailing checksum is missing");
    }
    String text = all.substring(0, last);
    String hash = Sha256.hex(text.getBytes(UTF_8));
    if (!all.substring(last).strip().equals(HASH + hash)) {
      throw new IOException("its content does not match its checksum");
    }
    BackupManifest.Builder manifest = BackupManifest.newBuilder();
    TextFormat.Parser.newBuilder()
        .setAllowUnknownFields(true)
        .build()
        .merge(withIndexMarks(withRegionFields(withFieldNames(text))), manifest);
    if (manifest.getFormat() < FORMAT || manifest.getFormat() > LATEST_FORMAT) {
      throw new IOException(
          "it has format %d, but this kv supports formats up to %d: use a later release"
              .formatted(manifest.getFormat(), LATEST_FORMAT));
    }
    requirePlainNames(manifest);
    if (manifest.hasCluster()) {
      manifest.setCluster(EventualTags.reveal(manifest.getCluster()));
    }
    return manifest.build();
  }

  /**
   * Names the settings that release 2 does not know. It writes them as field numbers, which the
   * parser would skip.
   */
  private static String withFieldNames(String text) {
    String named =
        text.replace("\n    43: 1\n", "\n    pinned: true\n")
            .replace("\n  12: ", "\n  format: ")
            .replace("\n  15: ", "\n  replication: ");
    return NUMBERED_POLICY
        .matcher(named)
        .replaceFirst(policy ->
            "\n  shard_policy {"
                + policy
                    .group(1)
                    .replace(" 1: ", " activation: ")
                    .replace(" 2: ", " earlier_clients: ")
                    .replace(" 3: ", " seen_millis: "));
  }

  /** Names the fields of regions, which releases 2 and 3 write as numbers. */
  private static String withRegionFields(String text) {
    String named =
        text.replace("\n    11: \"", "\n    region: \"")
            .replace("\n  18: \"", "\n  leader_regions: \"");
    return NUMBERED_REGION
        .matcher(named)
        .replaceAll(region ->
            "\n  regions { name: "
                + Matcher.quoteReplacement(region.group(1))
                    .replace(" 2: ", " replicas: ")
                    .replace(" 3: ", " filling: "));
  }

  /**
   * Marks the keyspaces whose indexes an earlier release wrote as field numbers. That text cannot
   * be read back, because it shows some names as nested messages, in another order.
   */
  private static String withIndexMarks(String text) {
    return NUMBERED_INDEXES
        .matcher(text)
        .replaceAll(found -> found.group(1).contains("\n      2: ") ? "\n    indexes {}" : "");
  }

  /**
   * Returns true if a backup's keyspace had indexes, but an earlier release did not record them.
   */
  static boolean lostIndexes(Keyspace recorded) {
    return recorded.hasIndexes() && recorded.getIndexes().getIndexesCount() == 0;
  }

  /** Rejects file names that could escape the backup directory, whose content is untrusted. */
  private static void requirePlainNames(BackupManifest.Builder manifest) throws IOException {
    for (StoredCheckpoint checkpoint : manifest.getCheckpointsList()) {
      for (StoredFile file : checkpoint.getFilesList()) {
        if (!PLAIN_NAME.matcher(file.getName()).matches()
            || !PLAIN_NAME.matcher(file.getSha256()).matches()) {
          throw new IOException("it contains an invalid file name: \"" + file.getName() + "\"");
        }
      }
    }
  }
}
