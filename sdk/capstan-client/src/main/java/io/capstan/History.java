package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.internal.sdk.callback.WaitingThread;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Range;
import io.capstan.v1.RowRevision;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The revisions, transactions and leases of a keyspace with history. Each belongs to a single
 * shard, which methods identify by one of its keys. If there are several shards, create the
 * keyspace with hash tags and give related keys the same {@code {tag}}. Immutable.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class History<K, V> {
  private final AsyncKeyspace<K, V> keyspace;

  History(AsyncKeyspace<K, V> keyspace) {
    this.keyspace = keyspace;
  }

  /** Returns the latest revision of the shard that contains {@code key}. */
  public long revision(K key) {
    return read("revision", key, false, ShardHistory::revisions).getRevision();
  }

  /** Returns the current state of a row, or empty if it does not exist. */
  public Optional<Revision<K, V>> get(K key) {
    return rows(key, false, Range.newBuilder()).stream().findFirst();
  }

  /**
   * Returns a row as of {@code revision}, or empty if it did not exist then.
   *
   * @throws RefusedException with {@link Failure#REVISION_COMPACTED} if the revision is no longer
   *     retained
   */
  public Optional<Revision<K, V>> get(K key, long revision) {
    return rows(key, false, Range.newBuilder().setRevision(revision)).stream().findFirst();
  }

  /**
   * Returns the rows with the given prefix as of {@code revision}, in key order. All of them are
   * loaded into memory.
   *
   * @throws RefusedException with {@link Failure#REVISION_COMPACTED} if the revision is no longer
   *     retained
   */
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
    return rows.stream()
        .filter(row -> keyspace.applicationKeys().matches(row.getKey()))
        .map(row -> Revision.of(row, keyspace))
        .toList();
  }

  /** Returns an empty transaction, whose writes are applied atomically as one revision. */
  public Transaction<K, V> transaction() {
    return new Transaction<>(keyspace);
  }

  /**
   * Creates a lease for rows in the shard that contains {@code key}, and renews it until it is
   * closed.
   *
   * @param ttl how long the lease survives if this process stops or is partitioned; at least one
   *     second
   * @throws IllegalArgumentException if {@code ttl} is less than one second
   */
  public Lease lease(K key, Duration ttl) {
    WaitingThread.checkMayBlock();
    return Lease.keptAlive(keyspace.caller(), key, shard(keyspace.caller(), key, false), ttl);
  }

  /** Discards the history before {@code revision} in the shard that contains {@code key}. */
  public void compact(K key, long revision) {
    Call.await(
        keyspace
            .caller()
            .blocking()
            .write(
                "compact",
                key,
                sender -> shard(sender, key, false).thenCompose(shard -> shard.compact(revision))));
  }

  private <T> T read(
      String verb, K key, boolean prefix, Function<ShardHistory, CompletionStage<T>> request) {
    return Call.await(
        keyspace
            .caller()
            .blocking()
            .read(verb, key, sender -> shard(sender, key, prefix).thenCompose(request)));
  }

  private CompletionStage<ShardHistory> shard(Caller sender, K key, boolean prefix) {
    byte[] bytes = keyspace.key(key);
    return prefix ? sender.keyspace().historyOfAll(bytes) : sender.keyspace().historyOf(bytes);
  }
}
