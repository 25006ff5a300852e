package io.capstan.ring;

import com.google.protobuf.ByteString;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;

/**
 * The mapping from keys to slices, which depends on the keyspace and must never change. An
 * incarnation parameter is that of an EVENTUAL keyspace; see {@link KeyspaceIncarnations}.
 */
public final class KeySlices {
  private KeySlices() {}

  /** Returns the slice of a row in a keyspace of either mode. */
  public static int of(Keyspace keyspace, ByteString key) {
    return keyspace.getMode() == Mode.MODE_EVENTUAL
        ? of(keyspace.getIncarnation(), key)
        : ShardLayout.sliceOf(keyspace.getHashTags(), key.toByteArray());
  }

  /** Returns the slice of a row in an EVENTUAL keyspace. */
  public static int of(int incarnation, ByteString key) {
    // Braces in an element's name or a part's id must not separate the part from its CRDT.
    ByteString placed =
        KeyspaceIncarnations.hasTagsAndSiblings(incarnation) ? PartKey.escapedOwner(key) : key;
    return ShardLayout.sliceOf(
        KeyspaceIncarnations.hasEventualTags(incarnation), placed.toByteArray());
  }

  /** Returns the slice of a CRDT's state row and parts. */
  public static int of(int incarnation, CrdtKey crdt) {
    return of(
        incarnation,
        KeyspaceIncarnations.hasTagsAndSiblings(incarnation) ? crdt.prefix() : crdt.key());
  }

  /** Returns the slice of a user's key, which names CRDTs if the keyspace has siblings. */
  public static int ofUserKey(Keyspace keyspace, ByteString key) {
    return keyspace.getSiblings()
        ? of(keyspace.getIncarnation(), new CrdtKey(key, PartKey.Kind.VALUE))
        : of(keyspace, key);
  }

  /** Returns true if a part's id is one that {@link PartKey#near} can choose, in any keyspace. */
  public static boolean hasNearId(PartKey part) {
    return Token.sliceOf(part.row().toByteArray()) == Token.sliceOf(part.key().toByteArray());
  }

  /**
   * Returns the hash that identifies a row in session tokens. Its top eight bits are the row's
   * slice, and the others come from the whole key, so that the rows of a tag have separate floors.
   */
  public static long sessionHash(int incarnation, ByteString key) {
    long token = Token.of(key.toByteArray());
    return KeyspaceIncarnations.hasEventualTags(incarnation)
        ? Token.startOf(of(incarnation, key)) | (token & (Token.startOf(1) - 1))
        : token;
  }
}
