package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.protocol.HistorySteps;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.TransactSteps;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Transact;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The writes that a STRONG keyspace refuses while it is over its size limit. Pure.
 *
 * <p>It refuses what can add data, except for the writes that keep locks held and let workers drain
 * a queue. Those are recognized by their form, because every language has its own recipes.
 */
final class SizeAdmission {
  /** The largest value of a renewal, and so the most by which renewals can grow a row. */
  private static final int RENEWAL_BYTES_MAX = 64;

  private record RowName(int keyspace, ByteString key) {}

  private SizeAdmission() {}

  /** Returns a keyspace that is over its limit and that a write would add data to, or null. */
  static @Nullable Keyspace exceededBy(
      ClusterState state, Keyspace keyspace, OperationHeader header, Operation write) {
    if (write.hasTransact()) {
      return exceededBy(state, header, write.getTransact().getStepsList());
    }
    return keyspace.getOverLimit() && addsData(write) ? keyspace : null;
  }

  private static @Nullable Keyspace exceededBy(
      ClusterState state, OperationHeader header, List<Transact.Step> steps) {
    Set<RowName> present = new HashSet<>();
    for (Transact.Step step : steps) {
      Keyspace keyspace = TransactionRequests.resolve(state, header, step);
      if (!keyspace.getOverLimit()) {
        continue;
      }
      RowName row = new RowName(keyspace.getIncarnation(), TransactSteps.key(step));
      if (step.hasCheck() && !step.getCheck().hasAbsent()) {
        present.add(row);
      }
      boolean renews =
          present.contains(row)
              && isRenewal(step.getPut().getValue(), step.getPut().getTtlMillis());
      if (!renews && addsData(TransactionRequests.asOperation(step))) {
        return keyspace;
      }
    }
    return null;
  }

  private static boolean addsData(Operation write) {
    if (write.hasHistoryWrite()) {
      // A worker claims an item with a new lease and an empty row, which goes with that lease.
      return HistorySteps.puts(write.getHistoryWrite()).stream()
          .anyMatch(put -> put.getLease() == 0 || !put.getValue().isEmpty());
    }
    CompareAndSet change = write.getCompareAndSet();
    boolean renews = !change.hasAbsent() && isRenewal(change.getValue(), change.getTtlMillis());
    return !renews && OperationTraits.grows(write);
  }

  /** Returns true if writing this over an existing row is like the renewal of a lock. */
  private static boolean isRenewal(ByteString value, long ttlMillis) {
    return ttlMillis != 0 && value.size() <= RENEWAL_BYTES_MAX;
  }
}
