package io.capstan.sim.strong;

import io.capstan.server.node.Substitutes;
import io.capstan.server.strong.apply.ReadView;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.scheduling.QueueLimit;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletionStage;

/**
 * A planted bug: a follower opens its view after a check with its leader, and keeps no window. Each
 * shard's rows are then linearizable, but those of different shards share no instant (snapshots.md
 * R40).
 */
final class LateLocalViews implements Substitutes {
  private static final long NO_DEADLINE = Long.MAX_VALUE / 2;

  /** Repeated checks move the views apart, so that more seeds have writes between them. */
  private static final int CHECKS_PER_SHARD_ID = 4;

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getName().equals("openView") && arguments[0] == ReadView.Mode.WATCHING) {
            return own.log()
                .readPoint(Level.LEVEL_EVENTUAL, 0, 0, NO_DEADLINE, QueueLimit.NO_KEYSPACE)
                .thenCompose(local ->
                    local.byLeader()
                        ? own.rows().openView(ReadView.Mode.WATCHING)
                        : late(own, CHECKS_PER_SHARD_ID * own.shard().getId()));
          }
          try {
            return method.invoke(own.rows(), arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    Object rows =
        Proxy.newProxyInstance(
            RowReader.class.getClassLoader(), new Class<?>[] {RowReader.class}, handler);
    return new ShardReplica(own.shard(), own.log(), (RowReader) rows);
  }

  private static CompletionStage<ReadView> late(ShardReplica follower, int repeats) {
    return follower
        .log()
        .followerReadPoint(NO_DEADLINE, QueueLimit.NO_KEYSPACE)
        .thenCompose(point ->
            repeats > 0
                ? late(follower, repeats - 1)
                : follower.rows().openView(ReadView.Mode.PIVOT));
  }
}
