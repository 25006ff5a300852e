package io.capstan.client.shell;

import io.capstan.error.Failure;

/** One-line suggestions for resolving each kind of failure. */
final class Hints {
  /** Hint for a write with an unknown outcome whose request ID is in the error message. */
  static final String ASK_FOR_THE_OUTCOME =
      "find out what became of it before you write again: kv outcome REQUEST-ID";

  private Hints() {}

  static String of(Failure failure) {
    return switch (failure) {
      case KEYSPACE_UNKNOWN, KEYSPACE_GONE -> "see: kv keyspace list";
      case KEYSPACE_EXISTS -> "choose another name, or see: kv keyspace describe NAME";
      case CROSS_SHARD -> "write the keys one by one, or choose keys of one shard";
      case NOT_A_NUMBER -> "increment works on rows that hold a decimal number; see: kv get KEY";
      case OLD_VALUE_TOO_LARGE ->
          "see the version with kv get KEY --json, then write with kv cas KEY --version HEX";
      case LEVEL_UNSUPPORTED, OPERATION_UNSUPPORTED -> "see: kv keyspace describe NAME";
      case OUTCOME_UNKNOWN, DEADLINE_EXCEEDED ->
          "a write may have happened or may happen yet: read the row before you write it again";
      case UNAVAILABLE, NOT_LEADER, NOT_A_REPLICA, EPOCH_STALE, REPLICA_FAILED ->
          "is the cluster running, and is the address right? see: kv admin node list   (more time: a longer --timeout)";
      case NOT_CAUGHT_UP, BOUND_NOT_MET ->
          "try again, another --node, or a weaker --level; see: kv admin node list";
      case OVERLOADED -> "try again a little later";
      case DISK_FULL -> "free disk space on the nodes; see: kv admin node list";
      case CORRUPT_ROW -> "read from another node with --node; see: kv admin digest";
      case UNAUTHENTICATED ->
          "give --token-file FILE, or --tls-cert and --tls-key; an administrator makes tokens:"
              + " kv user token NAME";
      case PERMISSION_DENIED ->
          "an administrator can allow it: kv user set NAME (--read, --write or --admin) KEYSPACE";
      case WRONG_CLUSTER ->
          "start the one that is meant with kv up, or name another: --dir, --server";
      case TOKEN_MALFORMED, TOKEN_FOREIGN ->
          "with --continue, give the position that the last scan printed; otherwise run with"
              + " --session none";
      case INTERNAL -> "this is a bug; the nodes' logs have the details: kv logs";
      default -> "see: kv help";
    };
  }
}
