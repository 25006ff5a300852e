package io.capstan.client.session;

import com.google.protobuf.ByteString;
import io.capstan.version.Stamp;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of the row versions that a session has seen in EVENTUAL keyspaces. Unlike the
 * session token, it never leaves this process. Thread-safe.
 */
final class SeenVersions {
  private static final int ROWS_MAX = 1024;

  // Guarded by this. Allocated lazily, because most sessions never need it.
  private @Nullable Map<Key, Stamp> versions;

  private record Key(int keyspaceIncarnation, ByteString key) {}

  private static final class Latest extends LinkedHashMap<Key, Stamp> {
    private static final long serialVersionUID = 1;

    Latest() {
      super(16, 0.75f, true);
    }

    @Override
    protected boolean removeEldestEntry(Map.Entry<Key, Stamp> eldest) {
      return size() > ROWS_MAX;
    }
  }

  /** Records a version, keeping the latest one because responses can arrive out of order. */
  synchronized void add(int keyspaceIncarnation, ByteString key, Stamp version) {
    Map<Key, Stamp> all = versions == null ? new Latest() : versions;
    versions = all;
    all.merge(
        new Key(keyspaceIncarnation, key),
        version,
        (before, now) -> before.compareTo(now) >= 0 ? before : now);
  }

  synchronized Optional<Stamp> last(int keyspaceIncarnation, ByteString key) {
    return versions == null
        ? Optional.empty()
        : Optional.ofNullable(versions.get(new Key(keyspaceIncarnation, key)));
  }
}
