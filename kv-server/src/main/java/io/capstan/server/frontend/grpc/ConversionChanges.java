package io.capstan.server.frontend.grpc;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.log.v1.ConversionChange;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import io.capstan.v1.CancelConversionRequest;
import io.capstan.v1.CancelConversionResponse;
import io.capstan.v1.ConvertKeyspaceRequest;
import io.capstan.v1.ConvertKeyspaceResponse;
import io.capstan.v1.RenameKeyspaceRequest;
import io.capstan.v1.RenameKeyspaceResponse;
import io.capstan.v1.Role;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The handler that authorizes, validates and proposes conversions, copies and renames. */
record ConversionChanges(
    Supplier<ClusterState> cluster,
    MetadataGroup metadata,
    Access access,
    LongSupplier clockMillis,
    Executor workers) {
  CompletionStage<ConvertKeyspaceResponse> begin(Caller caller, ConvertKeyspaceRequest request) {
    String name = request.getName();
    boolean isCopy = !request.getCopyTo().isEmpty();
    var begin =
        ConversionChange.Begin.newBuilder()
            .setRequest(request)
            .setTimeMillis(clockMillis.getAsLong());
    return perform(
            caller,
            isCopy ? List.of(name, request.getCopyTo()) : List.of(name),
            (isCopy ? "copy" : "convert") + " keyspace " + name,
            AuditDetails.fields(request),
            command(ConversionChange.newBuilder().setBegin(begin)))
        .thenApply(begun ->
            ConvertKeyspaceResponse.newBuilder()
                .setConversion(begun.getKeyspace().getConversion())
                .build());
  }

  CompletionStage<CancelConversionResponse> cancel(Caller caller, CancelConversionRequest request) {
    return perform(
            caller,
            List.of(request.getName()),
            "cancel the conversion of keyspace " + request.getName(),
            AuditDetails.fields(request),
            command(ConversionChange.newBuilder().setCancel(request)))
        .thenApply(done -> CancelConversionResponse.getDefaultInstance());
  }

  CompletionStage<RenameKeyspaceResponse> rename(Caller caller, RenameKeyspaceRequest request) {
    // A repeated request finds the caller's grants moved, and needs none on the old name.
    boolean isRepeated =
        cluster.get().visibleKeyspaces().stream()
            .filter(keyspace -> keyspace.getIncarnation() == request.getIncarnation())
            .anyMatch(keyspace -> keyspace.getName().equals(request.getNewName()));
    return perform(
            caller,
            List.of(isRepeated ? request.getNewName() : request.getName(), request.getNewName()),
            "rename keyspace " + request.getName(),
            AuditDetails.fields(request),
            MetadataCommand.newBuilder().setRenameKeyspace(request).build())
        .thenApply(done -> RenameKeyspaceResponse.getDefaultInstance());
  }

  private static MetadataCommand command(ConversionChange.Builder change) {
    return MetadataCommand.newBuilder().setChangeConversion(change).build();
  }

  /** Proposes a command if the caller has the admin role in all the names, and audits it once. */
  private CompletionStage<MetadataResult> perform(
      Caller caller, List<String> names, String action, String details, MetadataCommand command) {
    List<Need> needs =
        names.stream().map(name -> new Need(Role.ROLE_ADMIN, name, action, details)).toList();
    return completedFuture(needs.get(0))
        .thenComposeAsync(
            first -> {
              needs.forEach(need -> access.check(caller, need));
              return access.perform(caller, first, workers, () -> propose(command));
            },
            workers);
  }

  private CompletionStage<MetadataResult> propose(MetadataCommand command) {
    Proposals.check(command);
    return metadata.propose(command);
  }
}
