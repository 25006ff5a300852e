package io.capstan.client.recipes;

import com.google.protobuf.ByteString;
import io.capstan.client.Level;
import io.capstan.client.ShardHistory;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Comparison;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Those who want a lock, or want to lead, in the order in which they came (Hunt et al.,
 * <em>ZooKeeper</em>, 2010, section 2.4). Each has a row with its lease under a common prefix, and
 * the oldest row holds. Each waits for the row before its own, so that a release wakes one.
 *
 * <p>A holder's lease can end at any moment without its knowledge. The revision that has created
 * its row is higher than that of every holder before: a resource that refuses lower numbers than it
 * has seen is safe from earlier holders.
 *
 * <p>Thread safety: immutable.
 */
public final class WaitQueue {
  private static final int WAIT_MILLIS = 1_000;
  private static final long PAUSE_MILLIS = 200;

  private final ShardHistory history;
  private final ByteString prefix;

  /**
   * Those who are there.
   *
   * @param rows the oldest first
   * @param revision at which it was so
   */
  public record Members(List<RowRevision> rows, long revision) {
    public Optional<RowRevision> first() {
      return rows.stream().findFirst();
    }
  }

  /**
   * The queue of a name. Its rows are {@code NAME/LEASE}, with the lease in hexadecimal.
   *
   * @param history of the shard in which all keys lie that begin with the name
   */
  public WaitQueue(ShardHistory history, ByteString name) {
    this.history = history.at(Level.STRONG);
    this.prefix = name.concat(ByteString.copyFromUtf8("/"));
  }

  /** What the keys of its rows begin with. */
  public ByteString prefix() {
    return prefix;
  }

  /**
   * Joins, or goes on where this lease has joined before, and waits to be first.
   *
   * @return the members from then on; fails with LEASE_UNKNOWN when the row is gone before. To
   *     cancel it leaves the queue
   */
  public CompletableFuture<Members> awaitTurn(long lease, ByteString value) {
    return awaitTurn(lease, value, () -> {});
  }

  /**
   * The same.
   *
   * @param behind is run whenever it finds that others are before it
   */
  public CompletableFuture<Members> awaitTurn(long lease, ByteString value, Runnable behind) {
    ByteString key = prefix.concat(ByteString.copyFromUtf8(Long.toHexString(lease)));
    Transaction.Builder join = Transaction.newBuilder();
    join.addThenBuilder().getPutBuilder().setKey(key).setValue(value).setLease(lease);
    Waiter waiter = new Waiter(key, behind);
    var unused = history.transact(join.build()).whenComplete(waiter::joined);
    return waiter.turn;
  }

  /** Those who are there now. */
  public CompletionStage<Members> members() {
    return history
        .range(Range.newBuilder().setKeys(KeyRanges.prefix(prefix)).build())
        .thenCompose(
            first ->
                history
                    .allRows(first.getRange())
                    .thenApply(
                        rows ->
                            new Members(
                                rows.stream()
                                    .sorted(Comparator.comparingLong(RowRevision::getCreated))
                                    .toList(),
                                first.getRevision())));
  }

  /**
   * Takes a step only while a member's row is there.
   *
   * @param created the revision that has created it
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

  /** The step that deletes a member's row. */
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

  private static void later(Runnable step) {
    CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
        .execute(step);
  }

  /** One who waits; one of its steps runs at a time. */
  private final class Waiter {
    private final ByteString key;
    private final Runnable behind;
    private final CompletableFuture<Members> turn = new CompletableFuture<>();

    /** The revision of its put; 0: not known. */
    private volatile long joinedAt;

    Waiter(ByteString key, Runnable behind) {
      this.behind = behind;
      this.key = key;
    }

    void joined(HistoryResult result, @Nullable Throwable failure) {
      joinedAt = failure == null ? result.getRevision() : 0;
      look(failure);
    }

    private void look(@Nullable Throwable failure) {
      if (goesOn(failure)) {
        var unused = members().whenComplete(this::found);
      }
    }

    private void found(Members members, @Nullable Throwable failure) {
      if (failure != null && CapstanException.from(failure).failure() == Failure.OVERLOADED) {
        later(() -> look(null)); // no reason to give up its place
        return;
      }
      if (!goesOn(failure)) {
        return;
      }
      int place = members.rows().stream().map(RowRevision::getKey).toList().indexOf(key);
      if (place < 0) {
        turn.completeExceptionally(
            CapstanException.of(Failure.LEASE_UNKNOWN, "the lease has ended while it waited"));
      } else if (place > 0) {
        behind.run();
        Position from = Position.newBuilder().setRevision(members.revision() + 1).build();
        await(members.rows().get(place - 1).getKey(), from);
      } else if (!turn.complete(members)) {
        leave();
      }
    }

    private void await(ByteString before, Position from) {
      ReadChanges changes =
          ReadChanges.newBuilder()
              .setKeys(KeyRanges.one(before))
              .setFrom(from)
              .setWaitMillis(WAIT_MILLIS)
              .build();
      var unused =
          history
              .changes(changes)
              .whenComplete(
                  (page, failure) -> {
                    if (failure != null || page.getChangesCount() > 0 || turn.isDone()) {
                      look(null); // which fails too, unless the failure has passed
                    } else {
                      await(before, page.getNext());
                    }
                  });
    }

    private boolean goesOn(@Nullable Throwable failure) {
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
     * Not if the same lease has joined again: that one may hold by now. It is tried until the
     * cluster answers, because the lease may live on, and its row would keep all others waiting.
     */
    private void leave() {
      if (joinedAt == 0) {
        return; // a row that may be there goes with its lease
      }
      Comparison.Builder unchanged =
          Comparison.newBuilder()
              .setKeys(KeyRanges.one(key))
              .setRelation(Comparison.Relation.RELATION_EQUAL)
              .setModified(joinedAt);
      var unused =
          history
              .transact(
                  Transaction.newBuilder().addComparisons(unchanged).addThen(leaving(key)).build())
              .whenComplete(
                  (done, failure) -> {
                    forget(failure);
                    if (failure != null && CapstanException.from(failure).failure().mayPass()) {
                      later(this::leave);
                    }
                  });
    }
  }
}
