package io.capstan;

import java.util.Objects;

/**
 * The causal context of a read: the siblings of one key that the reader has seen. A write with this
 * context replaces exactly these siblings. Pass it between requests as text, for example in a form
 * field or an ETag. Immutable.
 *
 * @see Siblings#read
 */
public final class Seen {
  /** The empty context. A write with it adds a sibling and replaces none. */
  public static final Seen NOTHING = new Seen(io.capstan.client.merge.Seen.NOTHING);

  private static final String NOTHING_TEXT = "none";

  private final io.capstan.client.merge.Seen seen;

  Seen(io.capstan.client.merge.Seen seen) {
    this.seen = seen;
  }

  /**
   * Parses the output of {@link #text}, or the context that {@code kv get} prints.
   *
   * @throws RefusedException if the text is malformed; read the key again instead
   */
  public static Seen parse(String text) {
    if (Objects.requireNonNull(text, "text").equals(NOTHING_TEXT)) {
      return NOTHING;
    }
    try {
      return new Seen(io.capstan.client.merge.Seen.parse(text));
    } catch (io.capstan.error.CapstanException e) {
      throw Failures.withCallerStack(Failures.of(e, "causal context"));
    }
  }

  /** Returns this context as non-empty, URL-safe text: letters, digits, hyphens and underscores. */
  public String text() {
    return seen.ids().isEmpty() ? NOTHING_TEXT : seen.text();
  }

  io.capstan.client.merge.Seen raw() {
    return seen;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Seen that && seen.equals(that.seen);
  }

  @Override
  public int hashCode() {
    return seen.hashCode();
  }

  /** Returns {@link #text}. */
  @Override
  public String toString() {
    return text();
  }
}
