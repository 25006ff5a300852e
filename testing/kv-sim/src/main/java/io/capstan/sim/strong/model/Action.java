package io.capstan.sim.strong.model;

import org.jspecify.annotations.Nullable;

/** One step of a call, as the application saw it. A null value is an absent row. */
public sealed interface Action {
  Key key();

  default boolean writes() {
    return this instanceof Write || this instanceof Add || this instanceof Touch;
  }

  /**
   * A read, or a condition that held. A range read has one for every key that it could have found.
   */
  record Read(Key key, @Nullable String value) implements Action {}

  /** A query's claim that a row is, or is not, among a span of its results. */
  record Match(Key key, QueryPages.Span span, boolean isFound) implements Action {}

  /** A condition that failed. */
  record Mismatch(Key key, @Nullable String value) implements Action {}

  /** A put or a delete. A TTL of 0 means no expiry. */
  record Write(Key key, @Nullable String value, long ttlMillis) implements Action {}

  /** A new TTL for a row that exists. */
  record Touch(Key key, long ttlMillis) implements Action {}

  /** An increment whose sum was within the inclusive bounds. */
  record Add(Key key, long delta, long min, long max) implements Action {
    public Add(Key key, long delta) {
      this(key, delta, Long.MIN_VALUE, Long.MAX_VALUE);
    }

    boolean allows(long before) {
      return before + delta >= min && before + delta <= max;
    }
  }

  /** An increment that was refused because of its bounds. */
  record OutOfBounds(Add refused) implements Action {
    @Override
    public Key key() {
      return refused.key();
    }
  }
}
