package io.capstan.client.consumer;

/** The place in a change feed at which a new or reset consumer starts. */
public enum StartPosition {
  NOW,
  /** The oldest retained change. */
  OLDEST,
  /** The existing rows, followed by their changes. */
  SCAN
}
