package io.capstan.sim;

import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.RowSummary;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.merkle.StampTable;
import io.capstan.server.storage.RowCodec;
import io.capstan.sim.environment.SimulatedDisk;
import io.capstan.util.Sha256;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A check that each entry that a node takes from its stamp table describes the row on its disk. */
record StampCheck(StampTable own, SimulatedCluster cluster, String node, SimulatedDisk disk)
    implements StampTable {
  @Override
  public @Nullable RowSummary get(byte[] key) {
    RowSummary summary = own.get(key);
    if (summary != null && !disk.fails()) {
      cluster.coverage().saw(Mechanism.STAMP_FOUND);
      if (!describesItsRow(key, summary)) {
        cluster.judge().violated(node + " has an entry in its stamp table that matches no row");
      }
    }
    return summary;
  }

  private boolean describesItsRow(byte[] key, RowSummary summary) {
    byte[] value = disk.get(key);
    if (value == null) {
      return false;
    }
    SliceSum sum = SliceSum.EMPTY.plus(key, value, Sha256.begin());
    RowSummary stored = RowSummary.of(RowCodec.decode(key, value), sum);
    return summary.sum().equals(sum) && summary.header().equals(stored.header());
  }

  @Override
  public void put(byte[] key, RowSummary row, boolean mayEvict) {
    own.put(key, row, mayEvict);
  }

  @Override
  public void remove(byte[] key) {
    own.remove(key);
  }

  @Override
  public void forget(Predicate<KeyspaceSlice> slices) {
    own.forget(slices);
  }
}
