package io.capstan.server.cluster.load;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.LoadChange;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.ring.Token;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.LoadTransition;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.StoreException;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceLoad;
import io.capstan.v1.LoadFile;
import io.capstan.v1.LoadPosition;
import io.capstan.v1.LoadRequest;
import io.capstan.v1.LoadResponse;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * The handler of a restore's requests, which the caller has authorized (decision 035). Thread-safe.
 */
public record LoadRequests(
    MembershipView view,
    MetadataGroup metadata,
    ShardLoader shards,
    SliceLoader slices,
    IoBudget budget,
    LongSupplier clockMillis,
    Executor blocking) {
  private static final int SOURCE_LENGTH_MAX = 512;

  public CompletionStage<LoadResponse> answer(LoadRequest request) {
    long arrivalMillis = clockMillis.getAsLong();
    return view.fetched(request.getEpoch())
        .thenApplyAsync(
            state -> {
              try {
                return answer(state, request, arrivalMillis);
              } catch (IOException | StoreException e) {
                throw CapstanException.of(
                    Failure.UNAVAILABLE, "the node cannot store the file: " + e.getMessage());
              }
            },
            blocking);
  }

  private LoadResponse answer(ClusterState state, LoadRequest request, long nowMillis)
      throws IOException {
    if (state.epoch() < request.getEpoch()) {
      throw CapstanException.of(Failure.EPOCH_STALE, "the node's metadata is behind; try again");
    }
    if (request.getClusterIncarnation() != state.incarnation()) {
      throw CapstanException.of(Failure.WRONG_CLUSTER, "the request is for another cluster");
    }
    state.require(Feature.LOADS);
    LoadFile file = request.getFile();
    Keyspace keyspace = LoadTransition.keyspace(state.metadata(), file.getKeyspaceIncarnation());
    if (request.hasBegin()) {
      return begin(request, nowMillis);
    }
    boolean isLoading = keyspace.hasLoad() && keyspace.getLoad().getId() == file.getLoad();
    if (request.hasFinish()) {
      if (isLoading) {
        finish(state, keyspace, file);
      }
      return LoadResponse.getDefaultInstance();
    }
    if (!isLoading) {
      throw invalid(
          "keyspace '%s' is not closed for this restore, so it accepts no files"
              .formatted(keyspace.getName()));
    }
    requireDestination(state, keyspace, file);
    return LoadResponse.newBuilder()
        .setPosition(step(new RowCheck(keyspace, state.layout(), file), request))
        .build();
  }

  private static void requireDestination(ClusterState state, Keyspace keyspace, LoadFile file) {
    boolean exists =
        keyspace.getMode() == Mode.MODE_STRONG
            ? file.hasShard()
                && state.layout().parts(keyspace).stream()
                    .anyMatch(part -> part.shard().getId() == file.getShard())
            : file.hasSlice() && Integer.compareUnsigned(file.getSlice(), Token.SLICES) < 0;
    if (!exists) {
      throw invalid(
          "the request names no shard or slice of keyspace '%s'".formatted(keyspace.getName()));
    }
  }

  private LoadPosition step(RowCheck check, LoadRequest request) throws IOException {
    LoadFile file = check.file();
    if (request.hasGetPosition()) {
      return file.hasShard() ? shards.position(file) : slices.position(file, request.getEpoch());
    } else if (request.hasUpload()) {
      throttle(request.getUpload().getChunk().getData().size());
      shards.files().append(file, request.getUpload().getOffset(), request.getUpload().getChunk());
    } else if (request.hasSeal() && file.hasShard()) {
      shards.seal(check, request.getSeal());
    } else if (request.hasCommitAfter() && file.hasShard()) {
      return shards.ingest(file, request.getCommitAfter());
    } else if (request.hasIngest() && file.hasSlice()) {
      slices.ingest(check, request);
    } else {
      throw invalid("the request has no step for a keyspace of this mode");
    }
    return LoadPosition.getDefaultInstance();
  }

  private void throttle(int bytes) {
    try {
      budget.acquire(bytes);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CapstanException.of(Failure.UNAVAILABLE, "the node is shutting down");
    }
  }

  private LoadResponse begin(LoadRequest request, long nowMillis) {
    LoadRequest.Begin begin = request.getBegin();
    if (begin.getSource().length() > SOURCE_LENGTH_MAX
        || Long.compareUnsigned(begin.getElapsedMillis(), nowMillis) > 0) {
      throw invalid("the source or the elapsed time of the restore is too long");
    }
    var load =
        KeyspaceLoad.newBuilder()
            .setId(request.getEpoch() + 1)
            .setSource(begin.getSource())
            .setStartMillis(nowMillis - begin.getElapsedMillis());
    Keyspace closed = propose(request.getFile(), LoadChange.newBuilder().setBegin(load));
    return LoadResponse.newBuilder()
        .setKeyspace(closed)
        .setClockMillis(clockMillis.getAsLong())
        .setStamp(ByteString.copyFrom(RowCheck.stamp(closed.getLoad()).toBytes()))
        .build();
  }

  /**
   * Ends the load in all shards first, so that no delayed file follows a client's write or a split.
   */
  private void finish(ClusterState state, Keyspace keyspace, LoadFile load) {
    if (keyspace.getMode() == Mode.MODE_STRONG) {
      state
          .layout()
          .parts(keyspace)
          .forEach(part -> shards.end(load.toBuilder().setShard(part.shard().getId()).build()));
    }
    var unused = propose(load, LoadChange.newBuilder().setEnd(load.getLoad()));
  }

  private Keyspace propose(LoadFile load, LoadChange.Builder change) {
    change.setKeyspaceIncarnation(load.getKeyspaceIncarnation());
    return metadata
        .propose(MetadataCommand.newBuilder().setChangeLoad(change).build())
        .toCompletableFuture()
        .join()
        .getKeyspace();
  }

  private static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }
}
