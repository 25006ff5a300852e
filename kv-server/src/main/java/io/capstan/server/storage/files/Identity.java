package io.capstan.server.storage.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.protocol.Feature;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The owner of a data directory. It is written when the directory is created, and changed only by
 * an upgrade or a recovery.
 *
 * <p>The disk incarnation distinguishes successive disks of a node. A node that has lost its disk
 * returns with a new incarnation, and is not expected to remember the old one's votes or
 * acknowledgments (elections.md R4).
 *
 * <p>The file is UTF-8 text with one {@code name=value} pair per line. The last line holds the
 * CRC-32C of the preceding bytes as 8 hexadecimal digits.
 *
 * @param incarnation the disk incarnation, 16 hexadecimal digits
 * @param format the on-disk format of the directory
 */
public record Identity(String clusterId, String nodeId, String incarnation, int format) {
  /** The format of a new directory, which releases 1 and 2 read too. */
  public static final int FORMAT = 1;

  /** The format of a directory whose cluster no longer works with release 4. */
  public static final int FORMAT_MAX = 4;

  private static final int FORMAT_OF_RELEASE_3 = 2;
  private static final int FORMAT_OF_RELEASE_4 = 3;
  private static final Pattern INCARNATION = Pattern.compile("[0-9a-f]{16}");
  private static final String CHECKSUM = "checksum=";

  public Identity {
    if (!INCARNATION.matcher(incarnation).matches()) {
      throw new IllegalArgumentException(
          "incarnation \"" + incarnation + "\" is not 16 hexadecimal digits");
    }
  }

  /** Creates the identity of a new directory, with a random incarnation. */
  public static Identity create(String clusterId, String nodeId, RandomGenerator random) {
    return new Identity(clusterId, nodeId, "%016x".formatted(random.nextLong()), FORMAT);
  }

  /** Returns the directory format that only releases with the given metadata format open. */
  public static int formatFor(int metadataFormat) {
    if (metadataFormat >= Feature.LATEST_FORMAT) {
      return FORMAT_MAX;
    }
    if (Feature.ROW_INDEXES.isIn(metadataFormat)) {
      return FORMAT_OF_RELEASE_4;
    }
    return Feature.CLUSTER_FORMAT.isIn(metadataFormat) ? FORMAT_OF_RELEASE_3 : FORMAT;
  }

  /** Returns the ID of this node's replicas in Raft groups (elections.md R4). */
  public String peerId() {
    return nodeId + "." + incarnation;
  }

  /** Returns the content of the identity file. */
  public byte[] toBytes() {
    String body =
        "format=%d\ncluster=%s\nnode=%s\nincarnation=%s\n"
            .formatted(format, clusterId, nodeId, incarnation);
    return (body + checksumLine(body)).getBytes(UTF_8);
  }

  /** Parses an identity file of any format. Returns empty if it is malformed or corrupt. */
  public static Optional<Identity> parse(byte[] bytes) {
    String text = new String(bytes, UTF_8);
    int checksum = text.lastIndexOf(CHECKSUM);
    if (checksum < 0) {
      return Optional.empty();
    }
    String body = text.substring(0, checksum);
    if (!text.substring(checksum).equals(checksumLine(body))) {
      return Optional.empty();
    }
    return of(fields(body));
  }

  private static Optional<Identity> of(Map<String, String> fields) {
    try {
      return Optional.of(
          new Identity(
              fields.getOrDefault("cluster", ""),
              fields.getOrDefault("node", ""),
              fields.getOrDefault("incarnation", ""),
              Integer.parseInt(fields.getOrDefault("format", ""))));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static Map<String, String> fields(String body) {
    Map<String, String> fields = new LinkedHashMap<>();
    body.lines()
        .forEach(line -> {
          int equals = Math.max(0, line.indexOf('='));
          fields.put(line.substring(0, equals), line.substring(equals + 1));
        });
    return fields;
  }

  private static String checksumLine(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(UTF_8));
    return CHECKSUM + "%08x\n".formatted(crc.getValue());
  }
}
