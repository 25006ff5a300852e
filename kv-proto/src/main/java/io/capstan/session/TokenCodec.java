package io.capstan.session;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.version.Stamp;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;

/**
 * The binary encoding of a session token. Numbers are big-endian. A varint has seven bits per byte,
 * least significant first, with the top bit set on all bytes but the last.
 *
 * <pre>
 * format       1 byte    1
 * flags        1 byte    bit 0: groups were dropped, an unlisted one must be read STRONG
 *                        bit 1: keys were evicted
 * cluster      8 bytes   fingerprint
 * groups       varint    n
 * keys         varint    m
 * n times      8 bytes   lineage, ascending as a signed number
 *              varint    log index
 * m times      4 bytes   keyspace incarnation }
 *              8 bytes   key hash             } ascending as unsigned numbers
 *              32 bytes  stamp
 * if bit 0     varint    the highest log index dropped
 * if bit 1     32 bytes  the highest stamp evicted
 * checksum     4 bytes   CRC-32C of all preceding bytes
 * </pre>
 *
 * <p>A token with marks has format 2, which releases 1 to 3 reject. Before its checksum, it has a
 * varint count, the marks in the form of keys and, if bit 2 of the flags is set, the highest stamp
 * of an evicted mark.
 *
 * <p>The cluster incarnation is encoded as a group whose lineage is the incarnation and whose log
 * index is 2^63 - 2.
 *
 * <p>An {@link EvictionScope} is encoded as further groups. It is valid only if n is padded to two
 * bytes. Releases 1 and 2 accept the padding but never write it, so a token that they have
 * re-encoded, perhaps after evicting more keys, has no scope.
 *
 * <p>The decoder verifies the checksum first, and still validates every field.
 */
final class TokenCodec {
  /** The maximum size in format 1, with full lists and maximum-length varints. */
  static final int BYTES_MAX =
      TokenCodec.HEADER_BYTES
          + SessionToken.GROUPS_MAX * TokenCodec.GROUP_BYTES_MAX
          + SessionToken.KEYS_MAX * TokenCodec.KEY_BYTES
          + TokenCodec.VARINT_BYTES_MAX
          + Stamp.BYTES
          + Integer.BYTES;

  private static final int FORMAT = 1;
  private static final int FORMAT_WITH_MARKS = 2;
  private static final int GROUPS_DROPPED = 1;
  private static final int KEYS_EVICTED = 2;
  private static final int MARKS_EVICTED = 4;

  /** The format, flags, fingerprint and two counts, the second of which may need two bytes. */
  private static final int HEADER_BYTES = 2 + Long.BYTES + 3;

  /** The maximum varint length of a non-negative long. */
  private static final int VARINT_BYTES_MAX = 9;

  private static final int GROUP_BYTES_MAX = Long.BYTES + VARINT_BYTES_MAX;
  private static final int KEY_BYTES = Integer.BYTES + Long.BYTES + Stamp.BYTES;
  private static final int CHECKSUM_BYTES = Integer.BYTES;

  private TokenCodec() {}

  /** Returns the maximum number of bytes that format 2 adds for {@code count} marks. */
  private static int marksBytes(int count) {
    return 2 + count * KEY_BYTES + Stamp.BYTES;
  }

  static byte[] encode(SessionToken token) {
    Map<Long, Long> scope = token.scope().toGroups();
    BoundedFloors<Long, Long> groups = token.groups().raiseAll(scope);
    BoundedFloors<KeyId, Stamp> marks = token.marks().floors();
    ByteBuffer out =
        ByteBuffer.allocate(
            BYTES_MAX
                + (marks.isEmpty() ? 0 : marksBytes(marks.size()))
                + 1 // the padding
                - (SessionToken.GROUPS_MAX - groups.size()) * GROUP_BYTES_MAX
                - (SessionToken.KEYS_MAX - token.keys().size()) * KEY_BYTES);
    out.put((byte) (marks.isEmpty() ? FORMAT : FORMAT_WITH_MARKS))
        .put((byte) flags(token))
        .putLong(token.clusterFingerprint());
    if (scope.isEmpty()) {
      putVarint(out, groups.size());
    } else {
      out.put((byte) (groups.size() | 0x80)).put((byte) 0);
    }
    putVarint(out, token.keys().size());
    for (Map.Entry<Long, Long> group : groups.listed()) {
      out.putLong(group.getKey());
      putVarint(out, group.getValue());
    }
    putKeys(out, token.keys());
    token.groups().forgotten().ifPresent(index -> putVarint(out, index));
    token.keys().forgotten().ifPresent(stamp -> stamp.write(out));
    if (!marks.isEmpty()) {
      putVarint(out, marks.size());
      putKeys(out, marks);
      marks.forgotten().ifPresent(stamp -> stamp.write(out));
    }
    out.putInt(checksum(out.array(), out.position()));
    return Arrays.copyOf(out.array(), out.position());
  }

  private static void putKeys(ByteBuffer out, BoundedFloors<KeyId, Stamp> keys) {
    for (Map.Entry<KeyId, Stamp> key : keys.listed()) {
      out.putInt(key.getKey().incarnation()).putLong(key.getKey().keyHash());
      key.getValue().write(out);
    }
  }

  static SessionToken decode(byte[] bytes) {
    checkIntegrity(bytes);
    ByteBuffer in = ByteBuffer.wrap(bytes, 0, bytes.length - CHECKSUM_BYTES);
    try {
      SessionToken token = read(in);
      if (in.hasRemaining()) {
        throw malformed(in.remaining() + " bytes follow its end");
      }
      return token;
    } catch (BufferUnderflowException e) {
      throw malformed("it ends early");
    } catch (IllegalArgumentException e) {
      throw malformed(String.valueOf(e.getMessage()));
    }
  }

  private static void checkIntegrity(byte[] bytes) {
    boolean hasMarks = bytes.length > 0 && bytes[0] == FORMAT_WITH_MARKS;
    int bytesMax = BYTES_MAX + (hasMarks ? marksBytes(SessionToken.KEYS_MAX) : 0);
    if (bytes.length < CHECKSUM_BYTES || bytes.length > bytesMax) {
      throw malformed(bytes.length + " bytes, not " + CHECKSUM_BYTES + " to " + bytesMax);
    }
    int end = bytes.length - CHECKSUM_BYTES;
    if (ByteBuffer.wrap(bytes).getInt(end) != checksum(bytes, end)) {
      throw malformed("its checksum does not match");
    }
  }

  private static SessionToken read(ByteBuffer in) {
    int format = in.get();
    boolean hasMarks = format == FORMAT_WITH_MARKS;
    if (format != FORMAT && !hasMarks) {
      throw malformed("format " + format + "; this release reads 1 and 2");
    }
    int flags = in.get();
    if ((flags & ~(GROUPS_DROPPED | KEYS_EVICTED | (hasMarks ? MARKS_EVICTED : 0))) != 0) {
      throw malformed("unknown flags " + flags);
    }
    long fingerprint = in.getLong();
    int countStart = in.position();
    int groupCount = readCount(in, SessionToken.GROUPS_MAX);
    boolean padded = in.position() - countStart > 1;
    int keyCount = readCount(in, SessionToken.KEYS_MAX);
    List<Map.Entry<Long, Long>> groups = readGroups(in, groupCount);
    List<Map.Entry<KeyId, Stamp>> keys = readKeys(in, keyCount);
    Long dropped = (flags & GROUPS_DROPPED) == 0 ? null : Long.valueOf(readVarint(in));
    Stamp evicted = (flags & KEYS_EVICTED) == 0 ? null : Stamp.read(in);
    EvictionScope scope = padded ? EvictionScope.fromGroups(groups) : EvictionScope.NONE;
    groups.removeIf(group -> EvictionScope.isEntry(group.getKey(), group.getValue()));
    SessionToken token =
        new SessionToken(
                fingerprint,
                BoundedFloors.of(SessionToken.GROUPS_MAX, groups, dropped),
                keys.isEmpty() && evicted == null
                    ? SessionToken.NO_KEYS
                    : BoundedFloors.of(SessionToken.KEYS_MAX, keys, evicted))
            .within(scope);
    return hasMarks ? token.withMarks(new Marks(readMarks(in, flags))) : token;
  }

  private static BoundedFloors<KeyId, Stamp> readMarks(ByteBuffer in, int flags) {
    List<Map.Entry<KeyId, Stamp>> marks = readKeys(in, readCount(in, SessionToken.KEYS_MAX));
    return BoundedFloors.of(
        SessionToken.KEYS_MAX, marks, (flags & MARKS_EVICTED) == 0 ? null : Stamp.read(in));
  }

  private static List<Map.Entry<Long, Long>> readGroups(ByteBuffer in, int count) {
    List<Map.Entry<Long, Long>> groups = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      append(groups, in.getLong(), readVarint(in));
    }
    return groups;
  }

  private static List<Map.Entry<KeyId, Stamp>> readKeys(ByteBuffer in, int count) {
    List<Map.Entry<KeyId, Stamp>> keys = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      append(keys, new KeyId(in.getInt(), in.getLong()), Stamp.read(in));
    }
    return keys;
  }

  /** Adds an entry whose key must be greater than all existing keys. */
  private static <K extends Comparable<K>, F> void append(
      List<Map.Entry<K, F>> entries, K key, F floor) {
    if (!entries.isEmpty() && entries.get(entries.size() - 1).getKey().compareTo(key) >= 0) {
      throw malformed("its entries are not in ascending order");
    }
    entries.add(Map.entry(key, floor));
  }

  private static int readCount(ByteBuffer in, int max) {
    long count = readVarint(in);
    if (count > max) {
      throw malformed(count + " entries, limit " + max);
    }
    return (int) count;
  }

  private static void putVarint(ByteBuffer out, long number) {
    long rest = number;
    while (rest > 0x7f) {
      out.put((byte) (rest | 0x80));
      rest >>>= 7;
    }
    out.put((byte) rest);
  }

  private static long readVarint(ByteBuffer in) {
    long number = 0;
    for (int i = 0; i < VARINT_BYTES_MAX; i++) {
      byte next = in.get();
      number |= (next & 0x7fL) << (7 * i);
      if (next >= 0) {
        return number;
      }
    }
    throw malformed("a number has more than " + VARINT_BYTES_MAX + " bytes");
  }

  private static int flags(SessionToken token) {
    return (token.groups().forgotten().isPresent() ? GROUPS_DROPPED : 0)
        | (token.keys().forgotten().isPresent() ? KEYS_EVICTED : 0)
        | (token.evictedMarks().isPresent() ? MARKS_EVICTED : 0);
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  private static CapstanException malformed(String what) {
    return CapstanException.of(
        Failure.TOKEN_MALFORMED, "not a session token: " + what + "; start a new session");
  }
}
