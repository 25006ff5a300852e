package io.capstan;

import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.v1.WatchPosition;
import java.util.Base64;

/**
 * How far a watch is. A later watch of the same keys can go on from it, also in another process.
 *
 * <p>Thread safety: immutable.
 */
public final class Bookmark {
  private final WatchPosition position;

  Bookmark(WatchPosition position) {
    this.position = position;
  }

  /**
   * Reads what {@link #toString} gave.
   *
   * @throws IllegalArgumentException for any other text
   */
  public static Bookmark parse(String text) {
    try {
      WatchPosition position = WatchPosition.parseFrom(Base64.getUrlDecoder().decode(text));
      if (position.getShardsCount() + position.getNodesCount() > 0) {
        return new Bookmark(position);
      }
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new IllegalArgumentException(Failures.printed(text) + " is no bookmark", e);
    }
    throw new IllegalArgumentException(Failures.printed(text) + " is no bookmark");
  }

  WatchPosition position() {
    return position;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bookmark that && position.equals(that.position);
  }

  @Override
  public int hashCode() {
    return position.hashCode();
  }

  /** Letters, digits, {@code -} and {@code _}. */
  @Override
  public String toString() {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(position.toByteArray());
  }
}
