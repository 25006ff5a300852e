package io.capstan;

import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.v1.WatchPosition;
import java.util.Base64;

/**
 * A position in the change stream of a {@link Watch}. A later watch of the same keys can resume
 * from it, even in another process. Immutable.
 */
public final class Bookmark {
  private final WatchPosition position;

  Bookmark(WatchPosition position) {
    this.position = position;
  }

  /**
   * Parses the output of {@link #toString}.
   *
   * @throws IllegalArgumentException if {@code text} is not a valid bookmark
   */
  public static Bookmark parse(String text) {
    try {
      WatchPosition position = WatchPosition.parseFrom(Base64.getUrlDecoder().decode(text));
      if (position.getShardsCount() + position.getNodesCount() > 0) {
        return new Bookmark(position);
      }
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new IllegalArgumentException(Failures.printed(text) + " is not a valid bookmark", e);
    }
    throw new IllegalArgumentException(Failures.printed(text) + " is not a valid bookmark");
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

  /** Returns this bookmark as URL-safe text: letters, digits, {@code -} and {@code _}. */
  @Override
  public String toString() {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(position.toByteArray());
  }
}
