package io.capstan.jepsen.network.proxy;

/** The delivery outcome of a single message. */
enum Fate {
  ONCE,
  LOST,
  TWICE,
  /** Delivered after the next message of the same stream. */
  LATER
}
