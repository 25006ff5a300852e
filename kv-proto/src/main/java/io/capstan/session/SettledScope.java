package io.capstan.session;

import io.capstan.ring.Token;
import java.nio.charset.StandardCharsets;

/**
 * The replicas of which a majority has a settled row (regions.md Q18).
 *
 * @param id the hash of a region's name, or the id of one of the constants
 */
public record SettledScope(long id) {
  /** All replicas, regardless of region. */
  public static final SettledScope GLOBAL = new SettledScope(0);

  /** Each region separately, so that any local or global majority finds the row. */
  public static final SettledScope EVERY_REGION = new SettledScope(1);

  public static SettledScope region(String name) {
    return new SettledScope(Token.of(name.getBytes(StandardCharsets.UTF_8)) | Long.MIN_VALUE);
  }
}
