package io.capstan.ring;

import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;

/**
 * The encoding of keyspace incarnations. An incarnation is a serial number, except that the top
 * three bits are 010 for an EVENTUAL keyspace with hash tags, or 011 if it also has siblings.
 *
 * <p>Stored keys, hints, peer requests and session tokens all carry the incarnation. Their readers
 * can therefore place a key without the metadata, which may lag or no longer list the keyspace.
 */
public final class KeyspaceIncarnations {
  public static final int SERIAL_MAX = (1 << 29) - 1;

  private static final int TAGS = 0b010 << 29;
  private static final int TAGS_AND_SIBLINGS = 0b011 << 29;

  private KeyspaceIncarnations() {}

  /** Returns the incarnation of a new keyspace, given a serial up to {@link #SERIAL_MAX}. */
  public static int of(int serial, CreateKeyspaceRequest request) {
    if (!request.getHashTags() || request.getMode() != Mode.MODE_EVENTUAL) {
      return serial;
    }
    return serial | (request.getSiblings() ? TAGS_AND_SIBLINGS : TAGS);
  }

  /** Returns the unsigned number that orders keyspaces by their creation. */
  public static int serial(int incarnation) {
    return hasEventualTags(incarnation) ? incarnation & SERIAL_MAX : incarnation;
  }

  /** Returns true for an EVENTUAL keyspace with hash tags. */
  public static boolean hasEventualTags(int incarnation) {
    return (incarnation & ~SERIAL_MAX) == TAGS || hasTagsAndSiblings(incarnation);
  }

  static boolean hasTagsAndSiblings(int incarnation) {
    return (incarnation & ~SERIAL_MAX) == TAGS_AND_SIBLINGS;
  }
}
