package io.capstan.faults;

import io.capstan.server.storage.RowKey;
import java.util.List;

/**
 * The fault {@code copy-without-sessions}: what other nodes copy of a STRONG shard lacks the memory
 * of client sessions.
 *
 * <p>What falls: that all replicas apply the same entries alike. One that was copied refuses the
 * writes of sessions that began before, and reads there miss what was acknowledged.
 */
public final class CopyWithoutSessions implements BrokenMode {
  /** Called by the service loader. */
  public CopyWithoutSessions() {}

  @Override
  public String name() {
    return "copy-without-sessions";
  }

  @Override
  public List<RowKey> copiedPrefixes(List<RowKey> own) {
    return own.stream().filter(prefix -> prefix.kind() != RowKey.Kind.SESSION).toList();
  }
}
