package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.HistoryCommand;
import io.capstan.log.v1.HistoryHead;
import io.capstan.log.v1.HistoryOutcome;
import io.capstan.log.v1.RowState;
import io.capstan.server.core.history.Records.Keyed;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Retention;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A mutable view of one keyspace's history while a log entry is applied. Confined to the apply
 * thread.
 *
 * <p>A method that throws a {@link io.capstan.error.CapstanException} has made no changes.
 */
public final class History {
  private final Records.Writable records;
  private final HistoryHead.Builder head;
  private final long firstRevision;
  private final long timeMillis;
  private final Budget budget;
  private final Revisions revisions;
  private final Leases leases;
  private boolean skipped;

  /** The plain rows of the keyspace, which hold the latest values for gets, scans and backups. */
  public interface LatestValues {
    /** Sets the value of a row, or deletes the row if the value is null. */
    void set(ByteString key, @Nullable ByteString value);
  }

  /** A non-transactional write to one row. A null value deletes the row. */
  public record Write(ByteString key, @Nullable ByteString value, boolean keepsLease) {}

  /**
   * The revisions that an entry added to a history, and the keys that they changed.
   *
   * @param unlisted whether a bulk deletion changed further keys
   * @param skipped whether the revision was raised, which ends every watch with a compaction error
   * @param expiredLeases the number of expired leases that the entry removed
   */
  public record Added(
      long firstRevision,
      long lastRevision,
      List<ByteString> keys,
      boolean unlisted,
      boolean skipped,
      int expiredLeases) {}

  /**
   * Opens the history at an entry's lease time. {@code head} is null for a new history.
   *
   * @param sparseIndex whether the index by key may omit changes, which release 3 would misread
   */
  public History(
      Records.Writable records,
      @Nullable HistoryHead head,
      long timeMillis,
      Budget budget,
      boolean sparseIndex) {
    this.records = records;
    this.head = (head == null ? HistoryView.NEW : head).toBuilder();
    this.firstRevision = this.head.getRevision() + 1;
    this.timeMillis = timeMillis;
    this.budget = budget;
    this.revisions = new Revisions(records, this.head, timeMillis, budget, sparseIndex);
    this.leases = new Leases(records, this.head, revisions, timeMillis);
  }

  /** Returns the lease time of the next lease expiry or trim, or {@link Long#MAX_VALUE}. */
  public static long dueMillis(HistoryHead head) {
    return Math.min(orNever(head.getLeasesDueMillis()), orNever(head.getTrimDueMillis()));
  }

  private static long orNever(long millis) {
    return millis == 0 ? Long.MAX_VALUE : millis;
  }

  /** Expires the leases that are due. Called before the entry's commands are applied. */
  public void expireLeases(LatestValues latest) {
    if (orNever(head.getLeasesDueMillis()) <= timeMillis) {
      leases.expire(budget, latest);
    }
  }

  /** Continues at a higher revision, and compacts the history up to it. */
  public void raiseRevision(long floor) {
    if (head.getRevision() < floor) {
      head.setRevision(floor);
      revisions.compact(floor);
      skipped = true;
    }
  }

  /** Returns true if a command must wait for the next entry, because of a bulk deletion. */
  public boolean mustPostpone(HistoryCommand command) {
    return budget.isSealed()
        && !command.getRequest().hasKeepAlive()
        && !command.getRequest().hasGrant();
  }

  public void keep(Retention retention) {
    head.setRetention(retention);
  }

  /** Applies a request. {@code freshId}, unique to this command, is the id for a new lease. */
  public HistoryOutcome apply(HistoryWrite write, long freshId, LatestValues latest) {
    HistoryOutcome.Builder outcome = HistoryOutcome.newBuilder();
    switch (write.getKindCase()) {
      case TRANSACTION -> {
        var plan =
            new TransactionPlan(
                write.getTransaction(),
                revisions.view(),
                leases::requireLive,
                budget,
                write.getLarge());
        revisions.add(plan.edits(), latest);
        outcome = plan.outcome();
      }
      case GRANT -> outcome.setLease(leases.grant(write.getGrant(), freshId, write.getLarge()));
      case KEEP_ALIVE -> outcome.setLease(leases.keepAlive(write.getKeepAlive()));
      case REVOKE -> leases.revoke(write.getRevoke(), budget, latest);
      case COMPACT -> revisions.compact(write.getCompact());
      case KIND_NOT_SET -> throw new IllegalStateException("unknown kind of history write");
    }
    return outcome.setRevision(head.getRevision()).build();
  }

  /** Applies writes to distinct keys as one revision. Rows to be deleted must exist. */
  public void apply(List<Write> writes, LatestValues latest) {
    HistoryView view = revisions.view();
    List<Edit> edits = new ArrayList<>(writes.size());
    for (Write write : writes) {
      RowState before = view.latest(write.key());
      long lease = before != null && write.keepsLease() ? before.getLease() : 0;
      edits.add(
          write.value() == null
              ? Edit.delete(write.key(), before)
              : Edit.put(write.key(), before, write.value(), lease));
    }
    revisions.add(edits, latest);
  }

  /** Returns the first {@code max} existing keys of a range. */
  public List<ByteString> keys(KeyRange keys, int max) {
    List<ByteString> found = new ArrayList<>();
    ByteString from = HistoryKeys.row(keys.getStart());
    for (Keyed<RowState> row :
        records.scan(from, HistoryKeys.rowsEnd(keys), max, RowState.parser())) {
      found.add(HistoryKeys.keyOfRow(row.key()));
      if (found.size() == max) {
        break;
      }
    }
    return found;
  }

  /** Removes old changes and stores the head, after the entry's last command. */
  public HistoryHead finish() {
    if (orNever(head.getTrimDueMillis()) <= timeMillis && !revisions.hasDeferred()) {
      revisions.trim();
    }
    HistoryHead finished = head.setStalled(revisions.hasDeferred()).build();
    records.put(HistoryKeys.HEAD, finished);
    return finished;
  }

  public Added added() {
    return new Added(
        firstRevision,
        head.getRevision(),
        revisions.changedKeys(),
        revisions.hasDeferred(),
        skipped,
        leases.expired());
  }
}
