package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.ConversionChange;
import io.capstan.log.v1.ConversionRecord;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Conversions;
import io.capstan.protocol.Feature;
import io.capstan.server.core.VersionFloor;
import io.capstan.v1.CancelConversionRequest;
import io.capstan.v1.Conversion;
import io.capstan.v1.ConvertKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.util.List;
import java.util.Optional;

/**
 * The metadata transitions of conversions and copies (protocols/conversion.md R38). This class
 * decides whether a command applies, and {@link ConversionEdit} makes the change. Pure.
 */
public final class ConversionTransition {
  private static final String RECOVERED =
      "the cluster was recovered, so the copied rows may be incomplete; run the command again";

  private ConversionTransition() {}

  /** Applies a change. The result's keyspace is the source, or after a swap the former target. */
  static MetadataResult apply(ClusterMetadata metadata, ConversionChange change) {
    ClusterState state = new ClusterState(metadata);
    try {
      state.require(Feature.CONVERSIONS);
      return switch (change.getKindCase()) {
        case BEGIN -> begin(state, change.getBegin());
        case CANCEL -> cancel(state, change.getCancel());
        case CLAIM -> edit(state, change).claim().result();
        case SAVE -> edit(state, change).save(change.getSave()).result();
        case RESTART -> edit(state, change).restart().result();
        case PAUSE -> edit(state, change).pause().result();
        case SWAP -> swap(state, change);
        case FAIL -> edit(state, change).fail(change.getFail()).result();
        case KIND_NOT_SET ->
            throw CapstanException.of(
                Failure.OPERATION_UNSUPPORTED, "this release does not support the change");
      };
    } catch (CapstanException refusal) {
      return MetadataTransition.refused(metadata, refusal.failure(), refusal.error().getMessage());
    }
  }

  private static MetadataResult begin(ClusterState state, ConversionChange.Begin begin) {
    ConvertKeyspaceRequest request = begin.getRequest();
    Keyspace source = state.keyspace(request.getName(), request.getIncarnation());
    Conversion running = source.getConversion();
    if (Conversions.isRunning(source)
        && running.getLayout().equals(request.getLayout())
        && running.getCopyTo().equals(request.getCopyTo())) {
      return MetadataTransition.done(state.metadata(), source);
    }
    Conversions.check(source, request.getLayout(), !request.getCopyTo().isEmpty());
    KeyspaceHolds.requireIdle(source);
    if (request.getCopyTo().isEmpty()) {
      KeyspaceOrigins.requireRoom(source, begin.getTimeMillis());
    } else {
      KeyspaceHolds.requireFreeName(state.metadata(), request.getCopyTo());
    }
    if (!state.migrations().isEmpty()) {
      throw invalid(
          "shards are being split or merged; wait (kv admin shard list), or run kv admin shard cancel");
    }
    if (RecoveryTransition.isUnfinished(state.metadata())) {
      throw invalid("a recovery is unfinished; run kv admin recover again first");
    }
    return ConversionEdit.begin(state.metadata(), source, begin).result();
  }

  private static MetadataResult cancel(ClusterState state, CancelConversionRequest request) {
    for (Keyspace keyspace : state.metadata().getKeyspacesList()) {
      boolean isResult =
          keyspace.getName().equals(request.getName())
              || keyspace.getOrigin().getCopyOf().equals(request.getName());
      if (isResult && keyspace.hasOrigin() && keyspace.getOrigin().getId() == request.getId()) {
        throw invalid(
            "it is too late to cancel: keyspace '%s' already serves the copied rows"
                .formatted(keyspace.getName()));
      }
    }
    Keyspace source = state.keyspace(request.getName(), 0);
    if (!source.hasConversion() || source.getConversion().getId() != request.getId()) {
      return MetadataTransition.done(state.metadata(), source);
    }
    return Conversions.isRunning(source)
        ? edit(state.metadata(), source).cancel().result()
        : MetadataTransition.changed(state.metadata(), source.toBuilder().clearConversion());
  }

  private static MetadataResult swap(ClusterState state, ConversionChange change) {
    ConversionEdit edit = edit(state, change);
    Keyspace source = edit.source();
    if (!Conversions.isPaused(source)
        || source.getFenceEpoch() != change.getSwap().getFenceEpoch()) {
      throw CapstanException.of(Failure.EPOCH_STALE, "the pause of this swap has ended");
    }
    boolean usesSlices =
        source.getMode() == Mode.MODE_EVENTUAL || source.getConversion().getLayout().getEventual();
    if (usesSlices && (state.slicesAreMoving() || state.slicesChanged() > source.getFenceEpoch())) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "slices are moving, or have moved during the pause");
    }
    if (!edit.hasMembersOfPause()) {
      throw CapstanException.of(Failure.UNAVAILABLE, "the members have changed during the pause");
    }
    return edit.swap(change.getSwap()).result();
  }

  /** Starts a driver's change, or throws EPOCH_STALE unless its run is the current one. */
  private static ConversionEdit edit(ClusterState state, ConversionChange change) {
    ConversionRecord record =
        state.metadata().getConversionsList().stream()
            .filter(each -> each.getId() == change.getId())
            .findAny()
            .orElseThrow(
                () -> CapstanException.of(Failure.EPOCH_STALE, "the conversion has ended"));
    if (record.getRun() != change.getRun()) {
      throw CapstanException.of(Failure.EPOCH_STALE, "a later run has claimed the conversion");
    }
    return new ConversionEdit(MetadataTransition.nextEpoch(state.metadata()), record);
  }

  private static ConversionEdit edit(ClusterMetadata state, Keyspace source) {
    return new ConversionEdit(
        MetadataTransition.nextEpoch(state), recordOf(state, source).orElseThrow());
  }

  /**
   * Returns the settings that the swap of a paused keyspace gives its target. The feed's id is the
   * pause's epoch, so that the feed can start before the swap, and again in each pause.
   */
  public static Keyspace converted(Keyspace paused) {
    Keyspace settings = Conversions.converted(paused, paused.getConversion().getLayout());
    return FeedTransition.restart(settings.toBuilder(), paused.getFenceEpoch()).build();
  }

  /** Returns the record of the keyspace's running conversion, or empty if it has none. */
  public static Optional<ConversionRecord> recordOf(ClusterMetadata state, Keyspace source) {
    return state.getConversionsList().stream()
        .filter(record -> record.getSource() == source.getIncarnation())
        .findAny();
  }

  /** Cancels the conversion of a keyspace that is about to be dropped, if it has one. */
  static void beforeDrop(ClusterMetadata.Builder state, Keyspace source) {
    recordOf(state.build(), source).ifPresent(record -> new ConversionEdit(state, record).cancel());
  }

  /** Fails all running conversions in the state's epoch, since a recovery may have lost rows. */
  static ClusterMetadata failAll(ClusterMetadata state) {
    ClusterMetadata.Builder after = state.toBuilder();
    state.getConversionsList().forEach(each -> new ConversionEdit(after, each).fail(RECOVERED));
    return after.build();
  }

  /**
   * Like {@link #failAll}, but also raises every fence epoch to the recovered state's epoch, so
   * that shards give up the fences that only lost metadata had.
   */
  static ClusterMetadata afterMetadataLoss(ClusterMetadata state) {
    if (!Feature.FENCES.isIn(state.getFormat())) {
      return state;
    }
    ClusterMetadata.Builder after = failAll(state).toBuilder();
    after.getKeyspacesBuilderList().forEach(keyspace -> keyspace.setFenceEpoch(state.getEpoch()));
    return after.build();
  }

  /**
   * Repeats the swaps that lost metadata has committed. A shard drops a paused source at the swap,
   * and failing that conversion would drop the only other copy of the rows.
   *
   * @param shards the states of the surviving replicas
   */
  public static ClusterMetadata withMissedSwaps(
      ClusterMetadata state, List<AppliedRecord> shards, long nowMillis) {
    List<Integer> dropped =
        shards.stream().flatMap(shard -> shard.getDroppedKeyspacesList().stream()).toList();
    ClusterMetadata.Builder after = state.toBuilder();
    for (ConversionRecord record : state.getConversionsList()) {
      var edit = new ConversionEdit(after, record);
      Conversion conversion = edit.source().getConversion();
      if (dropped.contains(record.getSource())
          && !dropped.contains(record.getTarget())
          && Conversions.isPaused(edit.source())
          && conversion.getCopyTo().isEmpty()) {
        edit.swap(lostSwap(shards, nowMillis));
      }
    }
    return after.build();
  }

  /** Returns a swap whose time and floors are upper bounds for those of the lost one. */
  private static ConversionChange.Swap lostSwap(List<AppliedRecord> shards, long nowMillis) {
    long latestVersion =
        shards.stream().mapToLong(it -> it.getIndex() + it.getVersionOffset()).max().orElse(0);
    return ConversionChange.Swap.newBuilder()
        .setTimeMillis(nowMillis)
        .setLatestStampMillis(nowMillis)
        .setLatestVersionIndex(VersionFloor.above(latestVersion, nowMillis))
        .build();
  }

  private static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }
}
