package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Comparison;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Range;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction.Step;
import io.capstan.v1.TransactionResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Comparisons, the steps that are taken if all hold, and behind {@link #otherwise} those that are
 * taken if not. All keys must lie in one shard. Reads see the steps before them; a key that is put
 * may not be written by another step of its branch.
 *
 * <pre>{@code
 * Transaction.Result<String, String> result =
 *     keyspace.history().transaction()
 *         .ifAbsent("owner").put("owner", "me")
 *         .otherwise().get("owner")
 *         .commit();
 * }</pre>
 *
 * <p>Thread safety: for one thread.
 */
public final class Transaction<K, V> {
  private final AsyncKeyspace<K, V> keyspace;
  private final io.capstan.v1.Transaction.Builder parts = io.capstan.v1.Transaction.newBuilder();
  private final List<ByteString> prefixes = new ArrayList<>();
  private final List<Lease> leases = new ArrayList<>();
  private @Nullable K firstKey;
  private boolean otherwise;

  /** The numbers of a {@link Revision}; all are 0 of a row that is absent. */
  public enum Field {
    CREATED,
    MODIFIED,
    WRITES,
    LEASE
  }

  /** Of what the row has to what is given. */
  public enum Relation {
    EQUAL,
    NOT_EQUAL,
    LESS,
    GREATER
  }

  /**
   * What has happened.
   *
   * @param succeeded whether all comparisons held
   * @param revision the latest one of the shard, after the transaction
   * @param rows what the reads of the branch have found, one after the other
   */
  public record Result<K, V>(boolean succeeded, long revision, List<Revision<K, V>> rows) {}

  Transaction(AsyncKeyspace<K, V> keyspace) {
    this.keyspace = keyspace;
  }

  public Transaction<K, V> ifAbsent(K key) {
    return when(key, Field.CREATED, Relation.EQUAL, 0);
  }

  /** There is a row with this value; the codec's bytes are compared. */
  public Transaction<K, V> ifValue(K key, V value) {
    compare(key, Relation.EQUAL).setValue(ByteString.copyFrom(keyspace.value(value)));
    return this;
  }

  /** Nobody has written the row since it was read. */
  public Transaction<K, V> ifUnchanged(Revision<K, V> row) {
    return when(row.key(), Field.MODIFIED, Relation.EQUAL, row.modified());
  }

  /** Compares a number of a row. */
  public Transaction<K, V> when(K key, Field field, Relation relation, long number) {
    Comparison.Builder comparison = compare(key, relation);
    switch (field) {
      case CREATED -> comparison.setCreated(number);
      case MODIFIED -> comparison.setModified(number);
      case WRITES -> comparison.setWrites(number);
      case LEASE -> comparison.setLease(number);
    }
    return this;
  }

  private Comparison.Builder compare(K key, Relation relation) {
    return parts
        .addComparisonsBuilder()
        .setKeys(KeyRanges.one(bytes(key)))
        .setRelation(Comparison.Relation.valueOf("RELATION_" + relation.name()));
  }

  /** The steps that follow are taken if a comparison does not hold. */
  public Transaction<K, V> otherwise() {
    otherwise = true;
    return this;
  }

  public Transaction<K, V> put(K key, V value) {
    return put(key, value, 0);
  }

  /** Puts a row that goes when a lease of its shard ends. */
  public Transaction<K, V> put(K key, V value, Lease lease) {
    leases.add(lease);
    return put(key, value, lease.id());
  }

  private Transaction<K, V> put(K key, V value, long lease) {
    ByteString encoded = ByteString.copyFrom(keyspace.value(value));
    ByteString name = bytes(key);
    step().getPutBuilder().setKey(name).setValue(encoded).setLease(lease);
    return this;
  }

  public Transaction<K, V> delete(K key) {
    return delete(KeyRanges.one(bytes(key)));
  }

  /** Deletes the rows with a prefix, 10,000 at most. */
  public Transaction<K, V> deletePrefix(K prefix) {
    return delete(prefix(prefix));
  }

  private Transaction<K, V> delete(KeyRange keys) {
    step().getDeleteBuilder().setKeys(keys);
    return this;
  }

  public Transaction<K, V> get(K key) {
    return read(KeyRanges.one(bytes(key)));
  }

  /** Reads the rows with a prefix. */
  public Transaction<K, V> scan(K prefix) {
    return read(prefix(prefix));
  }

  private Transaction<K, V> read(KeyRange keys) {
    step().setRange(Range.newBuilder().setKeys(keys));
    return this;
  }

  private Step.Builder step() {
    return otherwise ? parts.addOtherwiseBuilder() : parts.addThenBuilder();
  }

  private ByteString bytes(K key) {
    ByteString bytes = ByteString.copyFrom(keyspace.key(key));
    firstKey = firstKey == null ? key : firstKey;
    return bytes;
  }

  private KeyRange prefix(K prefix) {
    ByteString bytes = bytes(prefix);
    prefixes.add(bytes);
    return KeyRanges.prefix(bytes);
  }

  /**
   * Sends it.
   *
   * @throws OutcomeUnknownException also when it has happened and its reads have failed
   */
  public Result<K, V> commit() {
    Call.checkMayBlock();
    return Call.await(commitAsync());
  }

  /** The same without blocking. */
  public CompletableFuture<Result<K, V>> commitAsync() {
    K key = firstKey;
    if (key == null) {
      throw new IllegalStateException("the transaction has neither a comparison nor a step");
    }
    io.capstan.v1.Transaction whole = parts.build();
    return keyspace
        .caller()
        .write(
            "transaction",
            key,
            sender ->
                shard(sender, key)
                    .thenCompose(
                        shard -> shard.transact(whole).thenCompose(done -> result(shard, done))));
  }

  /** The nodes check the shard of each key; of prefixes and leases they cannot. */
  private CompletionStage<ShardHistory> shard(Caller sender, K key) {
    List<CompletionStage<ShardHistory>> others = new ArrayList<>();
    prefixes.forEach(prefix -> others.add(sender.keyspace().historyOfAll(prefix.toByteArray())));
    leases.forEach(lease -> others.add(CompletableFuture.completedFuture(lease.shard())));
    CompletionStage<ShardHistory> shard = sender.keyspace().historyOf(keyspace.key(key));
    for (CompletionStage<ShardHistory> other : others) {
      shard = shard.thenCombine(other, Transaction::same);
    }
    return shard;
  }

  private static ShardHistory same(ShardHistory one, ShardHistory other) {
    if (!one.isSameAs(other)) {
      throw io.capstan.error.CapstanException.of(
          io.capstan.error.Failure.CROSS_SHARD,
          "a prefix or a lease is of another shard than the first key; give them the same {tag}");
    }
    return one;
  }

  private CompletionStage<Result<K, V>> result(ShardHistory shard, HistoryResult done) {
    TransactionResult steps = done.getTransaction();
    if (!steps.getRowsMissing().isEmpty()) {
      throw readsFailed(steps.getRowsMissing());
    }
    List<RowRevision> rows = new ArrayList<>();
    CompletionStage<Boolean> read = CompletableFuture.completedFuture(true);
    for (TransactionResult.Step step : steps.getStepsList()) {
      read = read.thenCompose(before -> shard.allRows(step.getRange())).thenApply(rows::addAll);
    }
    return read.thenApply(all -> rows.stream().map(row -> Revision.of(row, keyspace)).toList())
        .handle(
            (found, failure) -> {
              if (failure != null) {
                throw readsFailed(Failures.cause(failure).toString());
              }
              return new Result<>(steps.getSucceeded(), done.getRevision(), found);
            });
  }

  private static RuntimeException readsFailed(String reason) {
    return io.capstan.error.CapstanException.of(
        io.capstan.error.Failure.OUTCOME_UNKNOWN,
        "the transaction has happened, but its rows cannot be read: " + reason);
  }
}
