package io.capstan.client.shell;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.SizeLimits;
import io.capstan.util.TlsFailures;

/** One-line suggestions for resolving each kind of failure. */
final class Hints {
  /** Hint for a write with an unknown outcome whose request ID is in the error message. */
  static final String ASK_FOR_THE_OUTCOME =
      "check the outcome before you retry the write: kv outcome REQUEST-ID";

  private Hints() {}

  static String of(CapstanException error) {
    if (SizeLimits.isRefusal(error)) {
      return "see what uses the space: kv admin usage "
          + SizeLimits.keyspaceOf(error).orElse("NAME");
    }
    if (error.failure() == Failure.UNAVAILABLE) {
      String message = String.valueOf(error.getMessage());
      if (TlsFailures.within(message).isPresent()) {
        return "check --tls-ca, --tls-cert and the host name; the node's log may have the details";
      }
      if (message.contains("] accepted a connection; ")) {
        return "check the address, and that the nodes are running: kv status; to start a cluster on this machine: kv up";
      }
      if (message.contains("the cluster view within") || message.contains("connect(Duration)")) {
        return "connecting took too long: raise --timeout, or check the address and the nodes: kv status";
      }
    }
    return of(error.failure());
  }

  private static String of(Failure failure) {
    return switch (failure) {
      case KEYSPACE_UNKNOWN, KEYSPACE_GONE -> "see: kv keyspace list";
      case KEYSPACE_EXISTS -> "choose another name, or see: kv keyspace describe NAME";
      case INDEX_UNKNOWN -> "see: kv index list";
      case INDEX_EXISTS -> "choose another name, or first run: kv index drop KEYSPACE INDEX";
      case INDEX_BUILDING -> "try again once the index is ready; see: kv index list";
      case CROSS_SHARD ->
          "with history, give the keys the same {tag} in a keyspace with hash tags; otherwise run: kv admin upgrade --finish";
      case TRANSACTION_CONFLICT ->
          "start over with begin, and repeat the reads as well as the writes";
      case SNAPSHOT_EXPIRED ->
          "discard any output and run it again; if time ran out, raise --snapshot-lifetime";
      case OUT_OF_BOUNDS -> "the sum must be within --min and --max; see: kv get KEY";
      case NOT_A_NUMBER -> "increment works on rows that hold a decimal number; see: kv get KEY";
      case OLD_VALUE_TOO_LARGE ->
          "see the version with kv get KEY --json, then write with kv cas KEY --version HEX";
      case LEVEL_UNSUPPORTED, OPERATION_UNSUPPORTED -> "see: kv keyspace describe NAME";
      case OUTCOME_UNKNOWN, DEADLINE_EXCEEDED ->
          "a change may have been applied or may still be applied: repeat the command only if it is safe to apply twice";
      case UNAVAILABLE, NOT_LEADER, NOT_A_REPLICA, EPOCH_STALE, REPLICA_FAILED ->
          "see which nodes are down, and whether a majority is up: kv status; otherwise check the address, or raise --timeout";
      case NOT_CAUGHT_UP, BOUND_NOT_MET ->
          "try again, another --node, or a weaker --level; see: kv admin node list";
      case OVERLOADED -> "try again a little later";
      case DISK_FULL -> "free disk space on the nodes; see: kv admin node list";
      case CORRUPT_ROW -> "read from another node with --node; see: kv admin digest";
      case UNAUTHENTICATED ->
          "pass --token-file FILE, or --tls-cert and --tls-key; an administrator can create a"
              + " token: kv user token NAME";
      case PERMISSION_DENIED ->
          "an administrator can allow it: kv user set NAME (--read, --write or --admin) KEYSPACE";
      case WRONG_CLUSTER ->
          "start the intended cluster with kv up, or select another with --dir or --server";
      case TOKEN_MALFORMED, TOKEN_FOREIGN ->
          "run with --session none, or with another --session FILE";
      case INTERNAL -> "this is a bug; the nodes' logs have the details: kv logs";
      default -> "see: kv help";
    };
  }
}
