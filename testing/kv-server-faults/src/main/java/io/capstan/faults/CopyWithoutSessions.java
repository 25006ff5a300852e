package io.capstan.faults;

import io.capstan.server.storage.RowKey;
import java.util.List;

/**
 * The fault {@code copy-without-sessions}, which omits the deduplication table from snapshots of
 * STRONG shards.
 *
 * <p>Violates the guarantee that all replicas apply the same entries identically. A replica
 * restored from a snapshot rejects the writes of earlier sessions, so its reads miss acknowledged
 * writes.
 */
public final class CopyWithoutSessions implements BrokenMode {
  @Override
  public String name() {
    return "copy-without-sessions";
  }

  @Override
  public List<RowKey> copiedPrefixes(List<RowKey> own) {
    return own.stream().filter(prefix -> prefix.kind() != RowKey.Kind.SESSION).toList();
  }
}
