package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Range;
import io.capstan.v1.RowRevision;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * What a keyspace with history has beside its rows: revisions, transactions and leases. Each
 * belongs to one shard, which a key names. With several shards, keys that belong together need the
 * same {@code {tag}}, in a keyspace with hash tags.
 *
 * <p>Thread safety: immutable.
 */
public final class History<K, V> {
  private final AsyncKeyspace<K, V> keyspace;

  History(AsyncKeyspace<K, V> keyspace) {
    this.keyspace = keyspace;
  }

  /** The latest revision of the shard that a key lies in. */
  public long revision(K key) {
    return read("revision", key, false, ShardHistory::revisions).getRevision();
  }

  /** A row as it is now. */
  public Optional<Revision<K, V>> get(K key) {
    return rows(key, false, Range.newBuilder()).stream().findFirst();
  }

  /** A row as it was after a revision. */
  public Optional<Revision<K, V>> get(K key, long revision) {
    return rows(key, false, Range.newBuilder().setRevision(revision)).stream().findFirst();
  }

  /** The rows with a prefix as they were after a revision, all in memory and in key order. */
  public List<Revision<K, V>> scan(K prefix, long revision) {
    return rows(prefix, true, Range.newBuilder().setRevision(revision));
  }

  private List<Revision<K, V>> rows(K key, boolean prefix, Range.Builder range) {
    ByteString bytes = ByteString.copyFrom(keyspace.key(key));
    range.setKeys(prefix ? KeyRanges.prefix(bytes) : KeyRanges.one(bytes));
    List<RowRevision> rows =
        read(
            prefix ? "scan" : "get",
            key,
            prefix,
            shard ->
                shard.range(range.build()).thenCompose(first -> shard.allRows(first.getRange())));
    return rows.stream().map(row -> Revision.of(row, keyspace)).toList();
  }

  /** Comparisons, and writes that depend on them, as one revision. */
  public Transaction<K, V> transaction() {
    return new Transaction<>(keyspace);
  }

  /**
   * Makes a lease for rows of the shard that a key lies in, and keeps it alive until it is closed.
   *
   * @param ttl how long it lasts when this process stops or is cut off
   */
  public Lease lease(K key, Duration ttl) {
    Call.checkMayBlock();
    return Lease.keptAlive(keyspace.caller(), key, shard(keyspace.caller(), key, false), ttl);
  }

  /** Forgets what was before a revision, in the shard that a key lies in. */
  public void compact(K key, long revision) {
    Call.checkMayBlock();
    Call.await(
        keyspace
            .caller()
            .write(
                "compact",
                key,
                sender -> shard(sender, key, false).thenCompose(shard -> shard.compact(revision))));
  }

  private <T> T read(
      String verb, K key, boolean prefix, Function<ShardHistory, CompletionStage<T>> request) {
    Call.checkMayBlock();
    return Call.await(
        keyspace
            .caller()
            .read(verb, key, sender -> shard(sender, key, prefix).thenCompose(request)));
  }

  private CompletionStage<ShardHistory> shard(Caller sender, K key, boolean prefix) {
    byte[] bytes = keyspace.key(key);
    return prefix ? sender.keyspace().historyOfAll(bytes) : sender.keyspace().historyOf(bytes);
  }
}
