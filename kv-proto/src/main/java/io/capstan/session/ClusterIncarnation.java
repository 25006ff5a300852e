package io.capstan.session;

import io.capstan.ring.Token;
import java.nio.charset.StandardCharsets;

/**
 * A 64-bit id that distinguishes a cluster from others that were formed under the same name.
 *
 * <p>The id is derived from the first member's disk incarnation, which is chosen randomly when the
 * disk is initialized. Anyone who knows the members can therefore compute it without consensus.
 */
public final class ClusterIncarnation {
  /** The unknown incarnation, which is never checked. */
  public static final long UNKNOWN = 0;

  private ClusterIncarnation() {}

  /**
   * Returns the incarnation of a cluster.
   *
   * @param firstDisk the disk incarnation of the first member when the cluster was formed, or empty
   *     if unknown
   */
  public static long of(String firstDisk) {
    return firstDisk.isEmpty() ? UNKNOWN : Token.of(firstDisk.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns true if both incarnations are known and differ. */
  public static boolean differ(long one, long other) {
    return one != UNKNOWN && other != UNKNOWN && one != other;
  }
}
