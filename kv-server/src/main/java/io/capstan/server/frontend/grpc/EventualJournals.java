package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.EventualTags;
import io.capstan.ring.KeyRanges;
import io.capstan.server.cluster.admin.LocalAdministration;
import io.capstan.server.coordinator.request.RewrittenKeys;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.v1.Mode;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** The handler that reads the conflicts and merges of this node's EVENTUAL rows. Thread-safe. */
record EventualJournals(Supplier<ClusterState> cluster, LocalAdministration admin) {
  CompletionStage<ListConflictsResponse> conflicts(ListConflictsRequest request) {
    Keyspace keyspace = cluster.get().keyspace(request.getKeyspace(), 0);
    requireJournal(keyspace);
    return CompletableFuture.completedFuture(admin.conflicts(keyspace.getIncarnation(), request));
  }

  CompletionStage<ReadMergesResponse> merges(ReadMergesRequest request) {
    Keyspace keyspace =
        cluster.get().keyspace(request.getKeyspace(), request.getKeyspaceIncarnation());
    HistoryValidation.check(request, keyspace);
    RewrittenKeys.check(keyspace, request.getKeys());
    if (KeyRanges.isOne(request.getKeys()) && !request.getKnowsEventualTags()) {
      EventualTags.requireUntagged(keyspace);
    }
    return admin
        .merges(keyspace.getIncarnation(), request)
        .thenApply(page -> page.toBuilder().setEpoch(cluster.get().epoch()).build());
  }

  private static void requireJournal(Keyspace keyspace) {
    if (keyspace.getMode() != Mode.MODE_EVENTUAL) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' is STRONG, so it has no write conflicts".formatted(keyspace.getName()));
    }
    if (keyspace.getOptions().getConflictJournal() == 0) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' has no conflict journal; enable one with kv keyspace alter %s --conflict-journal 10000"
              .formatted(keyspace.getName(), keyspace.getName()));
    }
  }
}
