package io.capstan.faults;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Intent;
import io.capstan.server.core.Row;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.version.LogVersion;
import org.jspecify.annotations.Nullable;

/**
 * The fault {@code intents-visible}, which shows the puts of prepared transactions to the point
 * reads that do not wait for locks.
 *
 * <p>Violates read committed: a read can return a write of a transaction that later aborts.
 */
public final class IntentsVisible implements BrokenMode {
  @Override
  public String name() {
    return "intents-visible";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    RowReader rows = own.rows();
    return new ShardReplica(
        own.shard(),
        own.log(),
        new OverlaidRows(rows, (keyspace, key) -> prepared(rows, keyspace, key)));
  }

  private static @Nullable Row prepared(RowReader rows, int keyspace, ByteString key) {
    for (Intent intent : rows.transactions().locks().intents()) {
      for (Intent.Lock lock : intent.getLocksList()) {
        if (lock.hasPut()
            && lock.getKeyspaceIncarnation() == keyspace
            && lock.getKey().equals(key)) {
          return Row.of(new LogVersion(intent.getIndex(), 0), lock.getPut());
        }
      }
    }
    return null;
  }
}
