package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Futures;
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
 * An atomic if-then-else transaction: a list of comparisons, the steps to run if all of them hold,
 * and, after {@link #otherwise}, the steps to run if any fails. All keys must be in the same shard.
 * Reads see the effects of earlier steps. A key that is put must not be written by another step of
 * the same branch. Not thread-safe.
 *
 * <pre>{@code
 * Transaction.Result<String, String> result =
 *     keyspace.history().transaction()
 *         .ifAbsent("owner").put("owner", "me")
 *         .otherwise().get("owner")
 *         .commit();
 * }</pre>
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class Transaction<K, V> {
  private final AsyncKeyspace<K, V> keyspace;
  private final io.capstan.v1.Transaction.Builder message = io.capstan.v1.Transaction.newBuilder();
  private final List<ByteString> prefixes = new ArrayList<>();
  private final List<Lease> leases = new ArrayList<>();
  private @Nullable K firstKey;
  private boolean otherwise;

  /** The numeric fields of a {@link Revision}. All are 0 for a row that does not exist. */
  public enum Field {
    /** The revision that most recently created the row. */
    CREATED,
    /** The revision of the latest write. */
    MODIFIED,
    /** The number of writes since the row was created. */
    WRITES,
    /** The id of the row's lease, or 0 if it has none. */
    LEASE
  }

  /** A comparison operator, with the row's field on the left and the given number on the right. */
  public enum Relation {
    /** The field equals the number. */
    EQUAL,
    /** The field differs from the number. */
    NOT_EQUAL,
    /** The field is less than the number. */
    LESS,
    /** The field is greater than the number. */
    GREATER
  }

  /**
   * The result of a transaction.
   *
   * @param succeeded whether all comparisons held
   * @param revision the shard's latest revision after the transaction
   * @param rows the rows read by the executed branch, in step order
   * @param <K> the type of keys
   * @param <V> the type of values
   */
  public record Result<K, V>(boolean succeeded, long revision, List<Revision<K, V>> rows) {}

  Transaction(AsyncKeyspace<K, V> keyspace) {
    this.keyspace = keyspace;
  }

  /** Adds the condition that the row does not exist. */
  public Transaction<K, V> ifAbsent(K key) {
    return when(key, Field.CREATED, Relation.EQUAL, 0);
  }

  /**
   * Adds the condition that the row exists with this value, comparing encoded bytes. Use {@link
   * #ifUnchanged} for a value with several encodings, such as JSON with a set.
   */
  public Transaction<K, V> ifValue(K key, V value) {
    compare(key, Relation.EQUAL).setValue(ByteString.copyFrom(keyspace.value(value)));
    return this;
  }

  /** Adds the condition that the row has not been modified since it was read. */
  public Transaction<K, V> ifUnchanged(Revision<K, V> row) {
    return when(row.key(), Field.MODIFIED, Relation.EQUAL, row.modified());
  }

  /** Adds a condition on a numeric field of a row. */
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
    return message
        .addComparisonsBuilder()
        .setKeys(KeyRanges.one(bytes(key)))
        .setRelation(Comparison.Relation.valueOf("RELATION_" + relation.name()));
  }

  /** Starts the else branch: steps added from now on run if any comparison fails. */
  public Transaction<K, V> otherwise() {
    otherwise = true;
    return this;
  }

  /** Adds a put of a row without a lease to the current branch. */
  public Transaction<K, V> put(K key, V value) {
    return put(key, value, 0);
  }

  /**
   * Adds a put of a row that is deleted when {@code lease} ends. The lease must belong to the row's
   * shard.
   */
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

  /** Adds a deletion of one row to the current branch. */
  public Transaction<K, V> delete(K key) {
    return delete(KeyRanges.one(bytes(key)));
  }

  /** Adds a deletion of the rows with the given prefix, of which there may be at most 10,000. */
  public Transaction<K, V> deletePrefix(K prefix) {
    return delete(prefix(prefix));
  }

  private Transaction<K, V> delete(KeyRange keys) {
    step().getDeleteBuilder().setKeys(keys);
    return this;
  }

  /**
   * Adds a read of one row to the current branch. If the row exists, it is returned in {@link
   * Result#rows}.
   */
  public Transaction<K, V> get(K key) {
    return read(KeyRanges.one(bytes(key)));
  }

  /** Adds a read of the rows with the given prefix. */
  public Transaction<K, V> scan(K prefix) {
    return read(prefix(prefix));
  }

  private Transaction<K, V> read(KeyRange keys) {
    step().setRange(Range.newBuilder().setKeys(keys));
    return this;
  }

  private Step.Builder step() {
    return otherwise ? message.addOtherwiseBuilder() : message.addThenBuilder();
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
   * Sends the transaction and blocks for the result.
   *
   * @throws IllegalStateException if the transaction is empty
   * @throws RefusedException if the keys, prefixes or leases are in different shards
   * @throws OutcomeUnknownException if the transaction may have been applied, or if it was applied
   *     but its reads failed
   */
  public Result<K, V> commit() {
    return call(keyspace.caller().blocking()).await();
  }

  /** Like {@link #commit}, but does not block. */
  public CompletableFuture<Result<K, V>> commitAsync() {
    return call(keyspace.caller());
  }

  private Call<Result<K, V>> call(Caller caller) {
    K key = firstKey;
    if (key == null) {
      throw new IllegalStateException("the transaction has neither a comparison nor a step");
    }
    io.capstan.v1.Transaction transaction = message.build();
    return caller.write(
        "transaction",
        key,
        sender ->
            shard(sender, key)
                .thenCompose(shard ->
                    shard.transact(transaction).thenCompose(done -> result(sender, shard, done))));
  }

  /**
   * Returns the first key's shard after checking that all prefixes and leases are in it. Nodes can
   * check this only for keys.
   */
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
          "a prefix or lease is in a different shard than the first key; give them the same {tag}");
    }
    return one;
  }

  private CompletionStage<Result<K, V>> result(
      Caller sender, ShardHistory shard, HistoryResult done) {
    TransactionResult steps = done.getTransaction();
    if (!steps.getRowsMissing().isEmpty()) {
      throw readsFailed(steps.getRowsMissing());
    }
    List<RowRevision> rows = new ArrayList<>();
    CompletionStage<Boolean> read = CompletableFuture.completedFuture(true);
    for (TransactionResult.Step step : steps.getStepsList()) {
      read = read.thenCompose(before -> shard.allRows(step.getRange())).thenApply(rows::addAll);
    }
    return read.thenApplyAsync(
            all -> rows.stream().map(row -> Revision.of(row, keyspace)).toList(),
            sender.callbacks())
        .handle((found, failure) -> {
          if (failure != null) {
            throw readsFailed(Futures.unwrap(failure).toString());
          }
          return new Result<>(steps.getSucceeded(), done.getRevision(), found);
        });
  }

  private static RuntimeException readsFailed(String reason) {
    return io.capstan.error.CapstanException.of(
        io.capstan.error.Failure.OUTCOME_UNKNOWN,
        "the transaction was applied, but its rows could not be read: " + reason);
  }
}
