package io.capstan.server.testing;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.security.Caller;
import io.capstan.server.security.KeyspaceAdministration;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateIndexRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.DropIndexRequest;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ListIndexesRequest;
import java.util.List;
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

  @Override
  public CompletionStage<IndexStatus> createIndex(Caller caller, CreateIndexRequest request) {
    return unavailable();
  }

  @Override
  public CompletionStage<Void> dropIndex(Caller caller, DropIndexRequest request) {
    return unavailable();
  }

  @Override
  public CompletionStage<List<IndexStatus>> listIndexes(Caller caller, ListIndexesRequest request) {
    return unavailable();
  }

  private static <T> CompletionStage<T> unavailable() {
    return failedFuture(CapstanException.of(Failure.UNAVAILABLE, "the metadata has no leader"));
  }
}
