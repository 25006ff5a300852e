package io.capstan.history;

import io.capstan.v1.HistoryRead;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.Lease;
import io.capstan.v1.Operation;
import io.capstan.v1.Range;
import io.capstan.v1.Transaction;
import java.time.Duration;

/**
 * The builder of operations on one shard's history, for the Java client and the etcd API.
 *
 * @param large whether writes ask for the larger limits of the etcd API
 */
public record HistoryRequests(int shard, boolean large) {
  public Operation transact(Transaction transaction) {
    return write(HistoryWrite.newBuilder().setTransaction(transaction));
  }

  public Operation grant(long id, Duration ttl) {
    return write(
        HistoryWrite.newBuilder()
            .setGrant(Lease.newBuilder().setId(id).setTtlMillis(ttl.toMillis())));
  }

  public Operation keepAlive(long lease) {
    return write(HistoryWrite.newBuilder().setKeepAlive(lease));
  }

  public Operation revoke(long lease) {
    return write(HistoryWrite.newBuilder().setRevoke(lease));
  }

  public Operation compact(long revision) {
    return write(HistoryWrite.newBuilder().setCompact(revision));
  }

  /** Returns a read that runs a transaction without puts or deletes. */
  public Operation evaluate(Transaction transaction) {
    return read(HistoryRead.newBuilder().setTransaction(transaction));
  }

  public Operation revisions() {
    return read(HistoryRead.newBuilder());
  }

  public Operation range(Range range) {
    return read(HistoryRead.newBuilder().setRange(range));
  }

  public Operation lease(HistoryRead.OneLease lease) {
    return read(HistoryRead.newBuilder().setLease(lease));
  }

  public Operation leases(long start) {
    return read(
        HistoryRead.newBuilder().setLeases(HistoryRead.Leases.newBuilder().setStart(start)));
  }

  private Operation write(HistoryWrite.Builder write) {
    return Operation.newBuilder().setHistoryWrite(write.setShard(shard).setLarge(large)).build();
  }

  private Operation read(HistoryRead.Builder read) {
    return Operation.newBuilder().setHistoryRead(read.setShard(shard)).build();
  }
}
