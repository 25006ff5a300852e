package io.capstan;

import io.capstan.internal.sdk.consumer.ChangeFailed;
import io.capstan.internal.sdk.consumer.ConsumerDelivery;
import io.capstan.internal.sdk.consumer.ConsumerProgress;
import io.capstan.internal.sdk.recipe.ApplicationKeys;
import io.capstan.runtime.Ticker;
import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * A delivery that commits a batch's writes together with the bookmark, provided that the stored
 * bookmark is still the one before the batch. An unknown outcome thus needs no resolution.
 *
 * <p>Batches shrink after a failure, which finds both a transaction's limits and a failing change.
 */
final class TransactionalDelivery<K, V> implements ConsumerDelivery {
  private final AsyncKeyspace<K, V> source;
  private final Transactions transactions;
  private final Keyspace<byte[], byte[]> store;
  private final BiConsumer<TransactionContext, ? super ChangeEvent<K, V>> handler;
  private int batchLimit = 128;

  /** The number of changes that the latest attempt began to handle. */
  private int attempted;

  private boolean handlerThrew;

  TransactionalDelivery(
      AsyncKeyspace<K, V> source,
      Transactions transactions,
      Keyspace<byte[], byte[]> store,
      BiConsumer<TransactionContext, ? super ChangeEvent<K, V>> handler) {
    this.source = source;
    this.transactions = transactions;
    this.store = store;
    this.handler = handler;
  }

  @Override
  public ApplicationKeys keys() {
    return source.applicationKeys();
  }

  @Override
  public boolean mayRepeat() {
    return false;
  }

  @Override
  public void deliver(ConsumerProgress progress, BooleanSupplier mayContinue) {
    attempted = 0;
    try {
      if (transactions.call(tx -> attempt(tx, progress, mayContinue))) {
        progress.committed(attempted);
        batchLimit += attempted == batchLimit ? batchLimit / 8 + 1 : 0;
      } else {
        progress.invalidate();
      }
    } catch (LockLostException e) {
      throw e; // no change is at fault, and a smaller batch would fail too
    } catch (Throwable e) {
      boolean refused = e instanceof RefusedException;
      if (attempted > 0) {
        batchLimit = Math.max(1, handlerThrew && !refused ? attempted - 1 : attempted / 2);
      }
      if (attempted == 1) {
        throw new ChangeFailed(e);
      }
      if (!refused || attempted == 0) {
        throw e;
      }
    }
  }

  /** Returns false if the stored bookmark has changed. */
  private boolean attempt(
      TransactionContext tx, ConsumerProgress progress, BooleanSupplier mayContinue) {
    attempted = 0;
    if (!Arrays.equals(
        tx.get(store, progress.key()).orElse(null), progress.stored().share().toByteArray())) {
      return false;
    }
    long end =
        Ticker.system().nanos() + Math.min(BATCH_TIME.toNanos(), source.deadline().toNanos() / 4);
    int limit = Math.min(batchLimit, progress.pending());
    handlerThrew = true;
    do {
      handler.accept(tx, new ChangeEvent<>(source, progress.change(attempted++)));
    } while (attempted < limit && Ticker.system().nanos() - end < 0 && mayContinue.getAsBoolean());
    handlerThrew = false;
    progress.willWrite(tx.writtenKeyspaces());
    tx.put(store, progress.key(), progress.after(attempted).toByteArray());
    return true;
  }
}
