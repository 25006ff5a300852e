package io.capstan.server.core;

/** The change that a write makes to a row. */
public sealed interface Effect {
  record None() implements Effect {}

  record Store(Row row) implements Effect {}

  /** Removes the row. Log-replicated shards need no tombstones. */
  record Remove() implements Effect {}

  Effect NONE = new None();
  Effect REMOVE = new Remove();
}
