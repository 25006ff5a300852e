package io.capstan.client.recipes;

import com.google.protobuf.ByteString;
import io.capstan.client.HistoryOperations;
import io.capstan.client.Level;
import io.capstan.client.ShardHistory;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.v1.Comparison;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO queue of waiters for a lock or election (Hunt et al., <em>ZooKeeper</em>, 2010, section
 * 2.4). Each waiter has a leased row under a common prefix, and the oldest row is the holder. Each
 * waiter watches only its predecessor's row, so a release wakes a single waiter. Immutable.
 *
 * <p>A holder's lease can expire at any time without the holder noticing. The revision that created
 * its row is a fencing token, higher than that of every previous holder: a resource that rejects
 * lower tokens than it has seen is safe from earlier holders.
 */
public final class WaitQueue {
  private static final int WAIT_MILLIS = 1_000;
  private static final Duration PAUSE = Duration.ofMillis(200);

  private final HistoryOperations history;
  private final ByteString prefix;

  /**
   * A snapshot of the queue.
   *
   * @param rows the waiters' rows, oldest first
   * @param revision the revision at which the rows were read
   */
  public record Members(List<RowRevision> rows, long revision) {
    public Optional<RowRevision> first() {
      return rows.stream().findFirst();
    }
  }

  /**
   * Creates the queue with the given name. Its row keys are {@code NAME/LEASE}, with the lease id
   * in hexadecimal.
   *
   * @param history the shard that contains all keys starting with {@code name}
   */
  public WaitQueue(ShardHistory history, ByteString name) {
    this((HistoryOperations) history.at(Level.STRONG), name);
  }

  /** Creates the queue on operations whose reads must be linearizable. */
  public WaitQueue(HistoryOperations history, ByteString name) {
    this.history = history;
    this.prefix = name.concat(ByteString.copyFromUtf8("/"));
  }

  /** Returns the common key prefix of the queue's rows. */
  public ByteString prefix() {
    return prefix;
  }

  /**
   * Joins the queue and waits to be first. A lease that has already joined keeps its position.
   * Canceling the future leaves the queue.
   *
   * @return the members once this waiter is first; fails with LEASE_UNKNOWN if its row is deleted
   *     before then
   */
  public CompletableFuture<Members> awaitTurn(long lease, ByteString value) {
    return awaitTurn(lease, value, () -> {});
  }

  /**
   * Like {@link #awaitTurn(long, ByteString)}, but with a callback.
   *
   * @param behind runs each time this waiter finds others ahead of it
   */
  public CompletableFuture<Members> awaitTurn(long lease, ByteString value, Runnable behind) {
    ByteString key = prefix.concat(ByteString.copyFromUtf8(Long.toHexString(lease)));
    Transaction.Builder join = Transaction.newBuilder();
    join.addThenBuilder().getPutBuilder().setKey(key).setValue(value).setLease(lease);
    Waiter waiter = new Waiter(key, behind);
    waiter.after(history.transact(join.build()), waiter::joined);
    return waiter.turn;
  }

  /** Returns the current members. */
  public CompletionStage<Members> members() {
    return history
        .range(Range.newBuilder().setKeys(KeyRanges.prefix(prefix)).build())
        .thenCompose(first ->
            history
                .allRows(first.getRange())
                .thenApply(rows ->
                    new Members(
                        rows.stream()
                            .sorted(Comparator.comparingLong(RowRevision::getCreated))
                            .toList(),
                        first.getRevision())));
  }

  /**
   * Runs a transaction step only if a member's row still exists.
   *
   * @param created the revision that created the row
   */
  public CompletionStage<HistoryResult> ifMember(
      ByteString key, long created, Transaction.Step step) {
    return history.transact(
        Transaction.newBuilder()
            .addComparisons(
                Comparison.newBuilder()
                    .setKeys(KeyRanges.one(key))
                    .setRelation(Comparison.Relation.RELATION_EQUAL)
                    .setCreated(created))
            .addThen(step)
            .build());
  }

  /** Returns the transaction step that deletes a member's row. */
  public static Transaction.Step leaving(ByteString key) {
    return Transaction.Step.newBuilder()
        .setDelete(Transaction.Delete.newBuilder().setKeys(KeyRanges.one(key)))
        .build();
  }

  private static void forget(@Nullable Throwable failure) {
    if (failure != null) {
      UnknownWrite.of(failure).ifPresent(UnknownWrite::forget);
    }
  }

  /** The state machine of one waiter. Its steps run one at a time. */
  private final class Waiter {
    private final ByteString key;
    private final Runnable behind;
    private final CompletableFuture<Members> turn = new CompletableFuture<>();

    /** The revision of this waiter's put, or 0 if unknown. */
    private volatile long joinedAt;

    Waiter(ByteString key, Runnable behind) {
      this.behind = behind;
      this.key = key;
    }

    /** Runs the next step. If the step throws, the waiter fails and leaves the queue. */
    <T extends @Nullable Object> void after(
        CompletionStage<T> stage, BiConsumer<T, @Nullable Throwable> step) {
      Futures.onCompletion(
          stage,
          (value, failure) -> {
            try {
              step.accept(value, failure);
            } catch (RuntimeException e) {
              turn.completeExceptionally(e);
              leave();
            }
          });
    }

    void joined(HistoryResult result, @Nullable Throwable failure) {
      joinedAt = failure == null ? result.getRevision() : 0;
      checkPosition(failure);
    }

    private void checkPosition(@Nullable Throwable failure) {
      if (shouldContinue(failure)) {
        after(members(), this::onMembers);
      }
    }

    private void onMembers(Members members, @Nullable Throwable failure) {
      if (failure != null && CapstanException.from(failure).failure() == Failure.OVERLOADED) {
        // Overload is no reason to lose the position.
        after(Timers.pooled().delay(PAUSE), (elapsed, never) -> checkPosition(null));
        return;
      }
      if (!shouldContinue(failure)) {
        return;
      }
      int position = members.rows().stream().map(RowRevision::getKey).toList().indexOf(key);
      if (position < 0) {
        turn.completeExceptionally(
            CapstanException.of(
                Failure.LEASE_UNKNOWN, "the lease ended while waiting in the queue"));
      } else if (position > 0) {
        behind.run();
        Position from = Position.newBuilder().setRevision(members.revision() + 1).build();
        await(members.rows().get(position - 1).getKey(), from);
      } else if (!turn.complete(members)) {
        leave();
      }
    }

    private void await(ByteString before, Position from) {
      ReadChanges changes =
          ReadChanges.newBuilder()
              .setKeys(KeyRanges.one(before))
              .setFrom(from)
              .setContinues(true)
              .setWaitMillis(WAIT_MILLIS)
              .build();
      after(
          history.changes(changes),
          (page, failure) -> {
            if (failure != null || page.getChangesCount() > 0 || turn.isDone()) {
              // The next read fails too, unless the failure was transient.
              checkPosition(null);
            } else {
              await(before, page.getNext());
            }
          });
    }

    private boolean shouldContinue(@Nullable Throwable failure) {
      if (failure != null) {
        forget(failure);
        turn.completeExceptionally(failure);
      }
      boolean ended = turn.isDone();
      if (ended) {
        leave();
      }
      return !ended;
    }

    /**
     * Deletes this waiter's row, unless the same lease has rejoined and may now be the holder.
     * Retries transient failures, because the lease may stay alive and its row would block all
     * other waiters.
     */
    private void leave() {
      if (joinedAt == 0) {
        return; // if the row exists, it is deleted with its lease
      }
      Comparison.Builder unchanged =
          Comparison.newBuilder()
              .setKeys(KeyRanges.one(key))
              .setRelation(Comparison.Relation.RELATION_EQUAL)
              .setModified(joinedAt);
      Futures.onCompletion(
          history.transact(
              Transaction.newBuilder().addComparisons(unchanged).addThen(leaving(key)).build()),
          (done, failure) -> {
            forget(failure);
            if (failure != null && CapstanException.from(failure).failure().mayPass()) {
              Timers.pooled().schedule(PAUSE, this::leave);
            }
          });
    }
  }
}
