package io.capstan.client.shell;

import java.util.Locale;
import java.util.Optional;

/** Advice for commands that users know from Redis and similar stores. */
final class Equivalents {
  private Equivalents() {}

  /** Returns how to do in {@code kv} what {@code command} does elsewhere. */
  static Optional<String> of(String command) {
    return Optional.ofNullable(
        switch (command.toLowerCase(Locale.ROOT)) {
          case "set" -> "to store a value, use: put KEY VALUE";
          case "setex", "psetex" -> "use: put KEY VALUE --ttl 30s";
          case "setnx" -> "use: cas KEY --absent VALUE";
          case "ttl", "pttl", "expiretime" -> "the expiry is shown by: get KEY --json";
          case "expire", "pexpire", "expireat" -> "use: touch KEY --ttl 30s";
          case "persist" -> "use: touch KEY --forever";
          case "exists" -> "use: get KEY, which exits with 1 if there is no row";
          case "keys", "ls", "list" -> "use: scan PREFIX --keys-only";
          case "dbsize", "count" -> "use: scan --count";
          case "mget" -> "use get for each key, or: scan PREFIX";
          case "mset" -> "use put for each key, or: load FILE";
          case "unlink", "rm" -> "use: del KEY";
          case "incrby", "decr", "decrby" -> "use: incr KEY DELTA, which may be negative";
          case "hset", "hmset", "hget", "hgetall", "hdel" ->
              "in a keyspace with siblings, use: map put, map get or map remove";
          case "sadd", "srem", "smembers", "sismember" ->
              "in a keyspace with siblings, use: set add, set remove, set get or set contains";
          case "multi", "exec", "discard" -> "in kv shell, use: begin, then commit or rollback";
          case "select" -> "choose a keyspace with -k NAME, or in kv shell with: use NAME";
          case "subscribe", "psubscribe", "monitor" -> "use: watch PREFIX --prefix";
          case "flushdb", "flushall" -> "use: del --prefix PREFIX, or: keyspace drop NAME";
          case "ping", "info" -> "use: status";
          default -> null;
        });
  }
}
