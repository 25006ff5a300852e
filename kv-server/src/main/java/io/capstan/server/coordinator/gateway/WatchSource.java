package io.capstan.server.coordinator.gateway;

import io.capstan.error.CapstanException;
import io.capstan.history.ChangeSource;
import io.capstan.history.PendingPage;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.security.Caller;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.SliceRange;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * A caller's access to the changes of a keyspace. Each shard is read at its leader, because a
 * partitioned follower would report no changes.
 */
record WatchSource(Gateway gateway, Caller caller, Scope scope, WatchSessions.Session session)
    implements ChangeSource {
  private static final Operation READ =
      Operation.newBuilder().setReadChanges(ReadChanges.getDefaultInstance()).build();

  /** The properties of watches that share their polls. */
  record Scope(OperationHeader header, Duration timeout) {}

  static WatchSource of(Gateway gateway, Caller caller, Keyspace keyspace, Duration timeout) {
    OperationHeader header =
        OperationHeader.newBuilder()
            .setKeyspace(keyspace.getName())
            .setKeyspaceIncarnation(keyspace.getIncarnation())
            .setLevel(Level.LEVEL_STRONG)
            .build();
    return new WatchSource(
        gateway,
        caller,
        new Scope(header, timeout),
        gateway.watchSessions.of(keyspace.getIncarnation()));
  }

  /** Waits for a page, together with the node's other watches. */
  PendingPage await(ReadChanges request) {
    return gateway.changes.read(scope, request, this);
  }

  @Override
  public CompletionStage<ChangesResult> send(ReadChanges request) {
    Operation operation = Operation.newBuilder().setReadChanges(request).build();
    return gateway
        .execute(caller, scope.header, operation, scope.timeout.plusMillis(request.getWaitMillis()))
        .thenApply(done -> {
          if (done.outcome().hasError()) {
            throw CapstanException.from(done.outcome().getError());
          }
          session.merge(gateway.cluster().session(done.header().getSession()));
          return done.outcome().getReadChanges();
        });
  }

  @Override
  public SliceRange slicesOfShard(int slice) {
    ClusterState state = gateway.cluster();
    return state.layout().parts(state.keyspace(scope.header.getKeyspace(), 0)).stream()
        .map(ShardLayout.Part::slices)
        .filter(slices -> SliceRanges.contains(slices, slice))
        .findFirst()
        .orElse(SliceRanges.NONE);
  }

  @Override
  public void authorize() {
    gateway.check(caller, scope.header, READ);
  }
}
