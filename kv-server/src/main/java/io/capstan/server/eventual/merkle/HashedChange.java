package io.capstan.server.eventual.merkle;

import io.capstan.server.storage.EncodedRow;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * A change of a row, on its way into the structures that hold the row's hash. The new row is hashed
 * at most once, and only if one of them needs it. Not thread-safe.
 */
final class HashedChange {
  private final MerkleTrees.Change change;
  private final byte[] diskKey;
  private final int subrange;
  private final MessageDigest sha256;
  private @Nullable HashedRow hashedAfter;

  HashedChange(MerkleTrees.Change change, int subrange, MessageDigest sha256) {
    this.change = change;
    this.diskKey = change.key().toBytes();
    this.subrange = subrange;
    this.sha256 = sha256;
  }

  /** Returns true if the key had no row. */
  boolean addsRow() {
    return change.before() == null && change.unread() == null;
  }

  /** Updates a table. A new key evicts no other, so that a bulk load leaves popular keys in it. */
  void applyTo(StampTable stamps) {
    EncodedRow after = change.after();
    if (after != null && StampTable.lists(after.row())) {
      stamps.put(diskKey, RowSummary.of(after.row(), hashOf(after).sum()), !addsRow());
    } else if (change.unread() != null || StampTable.lists(EncodedRow.rowOf(change.before()))) {
      stamps.remove(diskKey);
    }
  }

  void applyTo(@Nullable LiveTree live) {
    if (live != null) {
      live.tree.replace(before(), change.after() == null ? null : hashOf(change.after()));
    }
  }

  private @Nullable HashedRow before() {
    if (change.before() != null) {
      return HashedRow.of(diskKey, subrange, change.before(), sha256);
    }
    return change.unread() == null ? null : HashedRow.replacedValue(subrange, change.unread());
  }

  private HashedRow hashOf(EncodedRow after) {
    if (hashedAfter == null) {
      hashedAfter = HashedRow.of(diskKey, subrange, after, sha256);
    }
    return hashedAfter;
  }
}
