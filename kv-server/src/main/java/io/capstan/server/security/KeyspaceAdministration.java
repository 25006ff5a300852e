package io.capstan.server.security;

import io.capstan.server.metadata.ClusterState;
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

/** The changes to keyspaces that several front ends offer, authorized and audited. Thread-safe. */
public interface KeyspaceAdministration {
  /** Reads the metadata through its leader, so that every completed change is visible. */
  CompletionStage<ClusterState> latest();

  CompletionStage<Keyspace> create(Caller caller, CreateKeyspaceRequest request);

  CompletionStage<Keyspace> alter(Caller caller, AlterKeyspaceRequest request);

  CompletionStage<Void> drop(Caller caller, DropKeyspaceRequest request);

  /** Creates an index unless it exists, and returns its state without waiting for the build. */
  CompletionStage<IndexStatus> createIndex(Caller caller, CreateIndexRequest request);

  CompletionStage<Void> dropIndex(Caller caller, DropIndexRequest request);

  CompletionStage<List<IndexStatus>> listIndexes(Caller caller, ListIndexesRequest request);
}
