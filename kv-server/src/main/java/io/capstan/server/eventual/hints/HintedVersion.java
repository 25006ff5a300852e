package io.capstan.server.eventual.hints;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeySlices;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.VersionKey;
import io.capstan.version.Stamp;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The key of a hint that is stored per version rather than per user key, so that no hint replaces
 * another and the target's conflict journal sees every write (conflicts.md Q11). On disk it is the
 * version key followed by the fields of the seen version.
 *
 * @param seen the version that the writer had seen, or null
 */
public record HintedVersion(VersionKey write, @Nullable Stamp seen) {
  public static HintedVersion of(ReplicaKey key, Row row) {
    return new HintedVersion(
        new VersionKey(key.keyspaceIncarnation(), key.key(), LastWriteWins.stamp(row)), row.seen());
  }

  public static HintedVersion parse(RowKey key) {
    VersionKey write = VersionKey.parse(key);
    ByteString suffix = key.rest().substring(write.toRowKey().rest().size());
    return new HintedVersion(
        write, suffix.isEmpty() ? null : Stamp.read(suffix.asReadOnlyByteBuffer()));
  }

  public byte[] toBytes() {
    byte[] key = write.toRowKey().toBytes();
    if (seen == null) {
      return key;
    }
    ByteBuffer all = ByteBuffer.allocate(key.length + Stamp.BYTES).put(key);
    seen.write(all);
    return all.array();
  }

  /** Reconstructs the hint, including the version that its writer had seen. */
  public HintStore.Hint hint(byte[] diskKey, Row row) {
    int slice = KeySlices.of(write.keyspaceIncarnation(), write.key());
    return new HintStore.Hint(
        diskKey,
        new ReplicaKey(write.keyspaceIncarnation(), slice, write.key()),
        row.withSeen(seen));
  }
}
