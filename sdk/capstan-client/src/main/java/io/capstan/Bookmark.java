package io.capstan;

import io.capstan.internal.sdk.request.KeyText;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.WatchPositions;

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
    return new Bookmark(
        WatchPositions.parse(text)
            .orElseThrow(() ->
                new IllegalArgumentException(
                    KeyText.printed(text)
                        + " is not a valid bookmark; pass the whole text that a watch returned")));
  }

  /**
   * Returns true if the {@linkplain Watch#fromScan initial scan} is unfinished at this position.
   */
  public boolean isScanning() {
    return WatchPositions.isScanning(position);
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
    return WatchPositions.format(position);
  }
}
