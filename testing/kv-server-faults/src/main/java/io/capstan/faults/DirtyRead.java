package io.capstan.faults;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CompareAndSet;
import io.capstan.log.v1.Write;
import io.capstan.server.core.PutPacks;
import io.capstan.server.core.Row;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.version.LogVersion;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The fault {@code dirty-read}, which exposes uncommitted writes. Point reads in STRONG keyspaces,
 * at any level, see the values of this node's in-flight puts and compare-and-sets, whether or not
 * they will commit or their conditions hold.
 *
 * <p>Violates linearizability and the guarantee that a rejected write has no effect. A read can
 * return the value of a failed compare-and-set, or of a put that is lost with its leader.
 */
public final class DirtyRead implements BrokenMode {
  @Override
  public String name() {
    return "dirty-read";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    Map<Place, Row> undecided = new ConcurrentHashMap<>();
    return new ShardReplica(
        own.shard(),
        new Log(own.log(), undecided),
        new OverlaidRows(own.rows(), (keyspace, key) -> undecided.get(new Place(keyspace, key))));
  }

  private record Place(int keyspaceIncarnation, ByteString key) {}

  /** A log that tracks the in-flight writes. */
  private static final class Log extends ForwardingShardLog {
    private final Map<Place, Row> undecided;

    Log(ShardLog own, Map<Place, Row> undecided) {
      super(own);
      this.undecided = undecided;
    }

    @Override
    public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
      Map<Place, Row> rows = new HashMap<>();
      LogVersion next = new LogVersion(Math.max(0, visibleIndex()) + 1, 0);
      for (Command single : PutPacks.singles(command)) {
        Place place = new Place(single.getKeyspaceIncarnation(), single.getWrite().getKey());
        value(single.getWrite()).ifPresent(value -> rows.put(place, Row.of(next, value)));
      }
      undecided.putAll(rows);
      return super.write(command, deadlineNanos)
          .whenComplete((written, failure) -> rows.forEach(undecided::remove));
    }

    private static Optional<ByteString> value(Write write) {
      if (write.hasPut()) {
        return Optional.of(write.getPut());
      }
      CompareAndSet change = write.getCompareAndSet();
      return change.hasValue() ? Optional.of(change.getValue()) : Optional.empty();
    }
  }
}
