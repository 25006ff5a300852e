package io.capstan.server.observability.progress;

/** The unit in which an operation counts its progress. */
public enum Unit {
  BYTES,
  ROWS,
  SLICES
}
