package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.server.cluster.metadata.MetadataGroup;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.AlterKeyspaceResponse;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceResponse;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.ReplaceKeyspaceRequest;
import io.capstan.v1.ReplaceKeyspaceResponse;
import java.util.concurrent.CompletionStage;

/** The handler that validates and proposes changes to keyspaces. Its caller authorizes them. */
record KeyspaceChanges(MetadataGroup metadata) {
  CompletionStage<CreateKeyspaceResponse> create(CreateKeyspaceRequest request) {
    Proposals.checkCreate(request);
    if (request.getMode() == Mode.MODE_UNSPECIFIED || request.getMode() == Mode.UNRECOGNIZED) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "a keyspace needs a mode: STRONG or EVENTUAL");
    }
    checkOptions(request.getOptions().getDefaultLevel(), request.getOptions().getMaxValueBytes());
    MetadataCommand create = MetadataCommand.newBuilder().setCreateKeyspace(request).build();
    return metadata
        .propose(create)
        .thenApply(
            done -> CreateKeyspaceResponse.newBuilder().setKeyspace(done.getKeyspace()).build());
  }

  CompletionStage<AlterKeyspaceResponse> alter(AlterKeyspaceRequest request) {
    if (request.equals(AlterKeyspaceRequest.newBuilder().setName(request.getName()).build())) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "nothing to alter; specify at least one option to change");
    }
    checkOptions(request.getDefaultLevel(), request.getMaxValueBytes());
    Limits.checkConflicts(request.getConflictJournal());
    MetadataCommand alter = MetadataCommand.newBuilder().setAlterKeyspace(request).build();
    return metadata
        .propose(alter)
        .thenApply(
            done -> AlterKeyspaceResponse.newBuilder().setKeyspace(done.getKeyspace()).build());
  }

  CompletionStage<ReplaceKeyspaceResponse> replace(ReplaceKeyspaceRequest request) {
    Limits.checkKeyspaceName(request.getName());
    MetadataCommand replace = MetadataCommand.newBuilder().setReplaceKeyspace(request).build();
    return metadata
        .latestWith(Feature.KEYSPACE_REPLACEMENT)
        .thenCompose(state -> metadata.propose(replace))
        .thenApply(
            done -> ReplaceKeyspaceResponse.newBuilder().setKeyspace(done.getKeyspace()).build());
  }

  private static void checkOptions(Level level, int maxValueBytes) {
    if (level == Level.UNRECOGNIZED || level == Level.LEVEL_BOUNDED) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "default_level must be STRONG, SESSION or EVENTUAL (BOUNDED needs a bound with each"
              + " request)");
    }
    if (maxValueBytes < 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "max_value_bytes is above 2^31; 0 means the cluster's limit");
    }
    Limits.checkValue(maxValueBytes);
  }
}
