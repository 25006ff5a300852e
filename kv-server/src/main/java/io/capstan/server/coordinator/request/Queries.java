package io.capstan.server.coordinator.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.index.IndexDefinitions;
import io.capstan.index.IndexRange;
import io.capstan.protocol.Feature;
import io.capstan.protocol.TransactSteps;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Transact;

/** The checks of index queries against this node's metadata (protocols/indexes.md R36). */
public final class Queries {
  private Queries() {}

  /** Returns true if the operation is a query, or a transaction that evaluates one. */
  public static boolean areIn(Operation operation) {
    if (!operation.hasTransact()) {
      return operation.hasQuery();
    }
    // The steps of a release or confirmation only route it, and their index may have been dropped.
    Transact transaction = operation.getTransact();
    return !transaction.getRelease()
        && !transaction.getConfirm()
        && transaction.getStepsList().stream().anyMatch(Transact.Step::hasQuery);
  }

  /** Throws unless each of the request's queries fits its index. */
  public static void check(ClusterState state, OperationRequest request) {
    state.require(Feature.INDEXES);
    OperationHeader header = request.header();
    if (request.operation().hasQuery()) {
      var unused = range(Routing.namedKeyspace(state, request), request.operation().getQuery());
    }
    for (Transact.Step step : request.operation().getTransact().getStepsList()) {
      if (step.hasQuery()) {
        String keyspace = TransactSteps.keyspace(header, step);
        var unused = range(state.served(keyspace, step.getKeyspaceIncarnation()), step.getQuery());
      }
    }
  }

  /** Returns the sort keys that a query reads, or throws if it does not fit the keyspace. */
  public static IndexRange range(Keyspace keyspace, IndexQuery query) {
    return IndexRange.of(index(keyspace, query), query);
  }

  /** Returns the index of a query, or throws if the keyspace cannot serve the query. */
  public static IndexDefinition index(Keyspace keyspace, IndexQuery query) {
    IndexDefinitions.requireSupported(keyspace);
    IndexDefinition index = IndexDefinitions.require(keyspace, query.getIndex());
    if (query.getIndexId() != 0 && query.getIndexId() != index.getId()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the index %s has been dropped and created again; try again".formatted(index.getName()));
    }
    if (query.hasTag() && !keyspace.getHashTags()) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the keyspace %s has no hash tags; omit the query's tag".formatted(keyspace.getName()));
    }
    return index;
  }
}
