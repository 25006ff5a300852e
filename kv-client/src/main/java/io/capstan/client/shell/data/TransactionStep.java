package io.capstan.client.shell.data;

import io.capstan.client.TransactionContext;
import java.util.List;

/** A command that can be part of a transaction in the kv shell. */
public interface TransactionStep {
  /** The options that {@link #runIn} honors in every command that has them. */
  List<String> OPTIONS =
      List.of(
          "--keyspace",
          "--json",
          "--key-hex",
          "--key-base64",
          "--file",
          "--value-required",
          "--ttl",
          "--keep-expiry");

  /** Returns the other options that {@link #runIn} honors. The caller must refuse the rest. */
  default List<String> ownOptions() {
    return List.of();
  }

  /** Runs the command in the transaction, and returns its exit code. */
  int runIn(TransactionContext transaction);
}
