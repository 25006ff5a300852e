package io.capstan.ring;

import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;

/**
 * The encoding of keyspace incarnations. They increase with each creation, which clients of all
 * releases rely on. From a cluster's first EVENTUAL keyspace with hash tags on, the top two bits
 * are 01, and the bottom two are 01 for such a keyspace, 11 if it also has siblings, and 00 for any
 * other.
 *
 * <p>Stored keys, hints, peer requests and session tokens all carry the incarnation. Their readers
 * can therefore place a key without the metadata, which may lag or no longer list the keyspace.
 */
public final class KeyspaceIncarnations {
  private static final int FLAGGED_MIN = 1 << 30;
  private static final int FLAG_BITS = 2;
  private static final int FLAGS = 0b11;
  private static final int TAGS = 0b01;
  private static final int TAGS_AND_SIBLINGS = 0b11;

  private KeyspaceIncarnations() {}

  /** Returns true if no keyspace can be created, given the lowest unused incarnation. */
  public static boolean areExhausted(int next) {
    return flagged(next) + FLAGS >= Integer.MAX_VALUE;
  }

  /** Returns the incarnation of a new keyspace, given the lowest unused one. */
  public static int of(int next, CreateKeyspaceRequest request) {
    if (!request.getHashTags() || request.getMode() != Mode.MODE_EVENTUAL) {
      return next < FLAGGED_MIN ? next : (int) flagged(next);
    }
    return (int) flagged(next) | (request.getSiblings() ? TAGS_AND_SIBLINGS : TAGS);
  }

  /** Returns an unused incarnation with room for flags. The gap that a recovery leaves is kept. */
  private static long flagged(int next) {
    long number = Integer.toUnsignedLong(next);
    return number < FLAGGED_MIN ? FLAGGED_MIN + (number << FLAG_BITS) : (number + FLAGS) & ~FLAGS;
  }

  /** Returns true for an EVENTUAL keyspace with hash tags. */
  public static boolean hasEventualTags(int incarnation) {
    return incarnation >= FLAGGED_MIN && (incarnation & TAGS) != 0;
  }

  static boolean hasTagsAndSiblings(int incarnation) {
    return incarnation >= FLAGGED_MIN && (incarnation & FLAGS) == TAGS_AND_SIBLINGS;
  }
}
