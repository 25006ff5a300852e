package io.capstan.server.storage;

import com.google.protobuf.ByteString;
import io.capstan.util.BigEndian;
import java.util.Arrays;

/**
 * The key of a stored value. The on-disk layout must never change:
 *
 * <pre>
 *   kind (1 byte)  keyspace incarnation (4, big endian)  shard (2, big endian)  rest
 * </pre>
 *
 * <p>Keys sort by kind, keyspace, shard and rest, so a keyspace within one shard is a contiguous
 * range.
 *
 * @param keyspaceIncarnation an unsigned number; 0 for all kinds except {@link Kind#ROW}, {@link
 *     Kind#EXPIRY}, {@link Kind#HISTORY}, {@link Kind#IDEMPOTENCY}, {@link Kind#FEED}, {@link
 *     Kind#VERSION} and the indexes
 * @param shard from 0 to {@value #SHARD_MAX}
 * @param rest the kind-specific suffix
 */
public record RowKey(Kind kind, int keyspaceIncarnation, int shard, ByteString rest) {
  public static final int SHARD_MAX = 0xFFFF;

  public static final int PREFIX_BYTES = 7;

  private static final int SHARD_OFFSET = PREFIX_BYTES - Short.BYTES;

  /** The type of a stored value, which determines the key's suffix. Numbers are never reused. */
  public enum Kind {
    /** A user row. The suffix is the user key. */
    ROW(1),
    /**
     * A session's deduplication state. The suffix is the session id (8 bytes, big-endian), followed
     * by the shard that opened it (2 bytes) if that is another one.
     */
    SESSION(2),
    /** The shard's applied log position. The suffix is empty. */
    APPLIED(3),
    /** Cluster metadata. The suffix is defined by the component that owns the record. */
    METADATA(4),
    /**
     * An EVENTUAL row stored for hinted handoff. The suffix is the length of the target node's id
     * (1 byte), the id, and the row's own key.
     */
    HINT(5),
    /**
     * An expiry index entry for a STRONG row. The suffix is the expiry (8 bytes, big-endian) and
     * the user key. The value is empty.
     */
    EXPIRY(6),
    /**
     * The hint totals for one target node. The suffix is the length of the node's id (1 byte) and
     * the id. The value is the row count and the byte count (8 bytes each, big-endian).
     */
    HINT_TOTAL(7),
    /** A history record of a STRONG keyspace. The suffix is defined by {@code HistoryKeys}. */
    HISTORY(8),
    /** A record of an idempotency key. The suffix is defined by {@code IdempotencyTable}. */
    IDEMPOTENCY(9),
    /** An unfinished transaction. The suffix is defined by {@code TransactionRecords}. */
    TRANSACTION(10),
    /** A record of which EVENTUAL slices are indexed, defined by {@code IndexCoverage}. */
    INDEX_COVERAGE(11),
    /** Unfinished work on the indexes of a slice, defined by {@code IndexJob}. */
    INDEX_JOB(12),
    /**
     * An EVENTUAL row that awaits GC. The suffix is a section (1 byte), a time (8) and the user
     * key.
     */
    DUE_INDEX(13),
    /** An EVENTUAL row by Merkle leaf. The suffix is its part (3 bytes) and the user key. */
    LEAF_INDEX(14),
    /**
     * An EVENTUAL row in key order. The shard is 0, the suffix the user key, the value the slice.
     */
    KEY_INDEX(15),
    /** The stamp and hash of a large EVENTUAL row. Only release 4 writes this kind. */
    STAMP_INDEX(16),
    /** A record of a STRONG keyspace's change feed. The suffix is defined by {@code FeedKeys}. */
    FEED(17),
    /** A record of a STRONG keyspace's secondary indexes, defined by {@code IndexKeys}. */
    INDEX(18),
    /** An EVENTUAL write that awaits its slice. The suffix is defined by {@code DeferredRows}. */
    DEFERRED(20),
    /**
     * One of several versions of an EVENTUAL row. The suffix is a {@link VersionKey}; with nothing
     * appended, it identifies a write that lost a conflict.
     */
    VERSION(50);

    private static final Kind[] ALL = values();

    private final byte number;

    Kind(int number) {
      this.number = (byte) number;
    }

    private static Kind of(byte number) {
      for (Kind kind : ALL) {
        if (kind.number == number) {
          return kind;
        }
      }
      throw new IllegalArgumentException("unknown key kind " + number);
    }

    /** Returns the first byte of the keys of this kind. */
    public byte number() {
      return number;
    }

    public boolean isKindOf(byte[] key) {
      return key.length > 0 && key[0] == number;
    }

    /** Returns true if every key of this kind sorts before the given key. */
    public boolean sortsBefore(byte[] key) {
      return key.length > 0 && Byte.toUnsignedInt(key[0]) > number;
    }

    private boolean belongsToKeyspace() {
      return this == ROW
          || this == EXPIRY
          || this == HISTORY
          || this == IDEMPOTENCY
          || this == FEED
          || this == INDEX
          || (number >= INDEX_COVERAGE.number && number <= STAMP_INDEX.number)
          || this == DEFERRED
          || this == VERSION;
    }
  }

  public RowKey {
    if (shard < 0 || shard > SHARD_MAX) {
      throw new IllegalArgumentException("shard " + shard + " is not in 0.." + SHARD_MAX);
    }
    if (keyspaceIncarnation != 0 && !kind.belongsToKeyspace()) {
      throw new IllegalArgumentException("a key of kind " + kind + " belongs to no keyspace");
    }
  }

  /** Parses a key produced by {@link #toBytes}. */
  public static RowKey parse(byte[] key) {
    if (key.length < PREFIX_BYTES) {
      throw new IllegalArgumentException(
          "a key has at least " + PREFIX_BYTES + " bytes, not " + key.length);
    }
    ByteString rest = ByteString.copyFrom(key, PREFIX_BYTES, key.length - PREFIX_BYTES);
    return new RowKey(Kind.of(key[0]), BigEndian.getInt(key, 1), shardOf(key), rest);
  }

  /** Returns the shard of a key produced by {@link #toBytes}, without parsing the rest. */
  public static int shardOf(byte[] key) {
    return (Byte.toUnsignedInt(key[SHARD_OFFSET]) << Byte.SIZE)
        | Byte.toUnsignedInt(key[SHARD_OFFSET + 1]);
  }

  public byte[] toBytes() {
    byte[] key = new byte[PREFIX_BYTES + rest.size()];
    key[0] = kind.number;
    BigEndian.putInt(key, 1, keyspaceIncarnation);
    key[SHARD_OFFSET] = (byte) (shard >> Byte.SIZE);
    key[SHARD_OFFSET + 1] = (byte) shard;
    rest.copyTo(key, PREFIX_BYTES);
    return key;
  }

  /** Returns the lowest key that sorts after all keys with this prefix. */
  public byte[] toPrefixEndBytes() {
    return prefixEnd(toBytes());
  }

  /** Returns the lowest key that sorts after the given key. */
  public static byte[] successor(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  private static byte[] prefixEnd(byte[] prefix) {
    int last = prefix.length - 1;
    while (prefix[last] == (byte) 0xFF) {
      last--;
    }
    byte[] end = Arrays.copyOf(prefix, last + 1);
    end[last]++;
    return end;
  }
}
