package io.capstan.server.testing;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.security.Caller;
import io.capstan.server.security.KeyspaceAdministration;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.Keyspace;
import java.util.concurrent.CompletionStage;

/** The keyspace administration of a node that cannot reach the metadata's leader. */
public final class LeaderlessMetadata implements KeyspaceAdministration {
  @Override
  public CompletionStage<ClusterState> latest() {
    return unavailable();
  }

  @Override
  public CompletionStage<Keyspace> create(Caller caller, CreateKeyspaceRequest request) {
    return unavailable();
  }

  @Override
  public CompletionStage<Keyspace> alter(Caller caller, AlterKeyspaceRequest request) {
    return unavailable();
  }

  @Override
  public CompletionStage<Void> drop(Caller caller, DropKeyspaceRequest request) {
    return unavailable();
  }

  private static <T> CompletionStage<T> unavailable() {
    return failedFuture(CapstanException.of(Failure.UNAVAILABLE, "the metadata has no leader"));
  }
}
