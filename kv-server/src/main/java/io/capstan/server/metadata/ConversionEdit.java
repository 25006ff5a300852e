package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.ConversionChange;
import io.capstan.log.v1.ConversionCheckpoint;
import io.capstan.log.v1.ConversionRecord;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Conversions;
import io.capstan.protocol.FeedOptions;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.ring.KeyspaceIncarnations;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Conversion;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One step of a running conversion, applied to metadata that already has the step's epoch. {@link
 * ConversionTransition} has checked that the step is allowed.
 */
final class ConversionEdit {
  /** The retention of a feed that only the conversion reads. */
  private static final Duration OWN_FEED = Duration.ofHours(24);

  private final ClusterMetadata.Builder state;
  private final long id;

  /** The incarnation of the source, and after a swap that of the target. */
  private int subject;

  ConversionEdit(ClusterMetadata.Builder state, ConversionRecord record) {
    this.state = state;
    this.id = record.getId();
    this.subject = record.getSource();
  }

  static ConversionEdit begin(
      ClusterMetadata before, Keyspace source, ConversionChange.Begin begin) {
    ClusterMetadata.Builder state = MetadataTransition.nextEpoch(before);
    ConversionRecord record =
        ConversionRecord.newBuilder()
            .setId(state.getEpoch())
            .setSource(source.getIncarnation())
            .build();
    var edit = new ConversionEdit(state.addConversions(record), record);
    boolean ownsFeed = source.getMode() == Mode.MODE_STRONG && !FeedOptions.isOn(source);
    edit.editSource()
        .setConversion(
            Conversion.newBuilder()
                .setId(record.getId())
                .setLayout(begin.getRequest().getLayout())
                .setCopyTo(begin.getRequest().getCopyTo())
                .setState(Conversion.State.STATE_COPYING)
                .setStartedMillis(begin.getTimeMillis())
                .setOwnsFeed(ownsFeed));
    if (ownsFeed) {
      edit.setFeed(OWN_FEED);
    }
    edit.createTarget();
    return edit;
  }

  Keyspace source() {
    return editSource().build();
  }

  MetadataResult result() {
    return MetadataTransition.done(state.build(), source());
  }

  ConversionEdit claim() {
    reopen();
    record().setRun(state.getEpoch());
    return this;
  }

  ConversionEdit save(ConversionCheckpoint checkpoint) {
    record().setCheckpoint(checkpoint);
    return this;
  }

  ConversionEdit restart() {
    drop(record().getTarget());
    createTarget();
    record().clearCheckpoint().setRestarts(record().getRestarts() + 1);
    return claim();
  }

  /** Begins a pause. A repeated command keeps the pause's epoch. */
  ConversionEdit pause() {
    if (!Conversions.isPaused(editSource())) {
      setState(Conversion.State.STATE_PAUSED);
      record().addAllPausedMembers(members());
    }
    return this;
  }

  boolean hasMembersOfPause() {
    return members().equals(record().getPausedMembersList());
  }

  ConversionEdit cancel() {
    if (source().getConversion().getCopyTo().isEmpty()) {
      editSource().setConversionAbandoned(true);
    }
    drop(end());
    return this;
  }

  ConversionEdit fail(String message) {
    Conversion.Builder failed =
        source().getConversion().toBuilder()
            .setState(Conversion.State.STATE_FAILED)
            .setFailure(message)
            .clearOwnsFeed();
    cancel().editSource().setConversion(failed);
    return this;
  }

  ConversionEdit swap(ConversionChange.Swap swap) {
    Keyspace source = source();
    Keyspace.Builder opened = opened(source, swap);
    int target = end();
    opened.setIncarnation(target);
    if (source.getConversion().getCopyTo().isEmpty()) {
      // The target takes the source's place in the list, too.
      int position = positionOf(subject);
      drop(subject);
      state.removeKeyspaces(positionOf(target)).addKeyspaces(position, opened);
    } else {
      state.setKeyspaces(positionOf(target), opened);
    }
    subject = target;
    return this;
  }

  /** Returns the target as the swap leaves it, without its incarnation. */
  private Keyspace.Builder opened(Keyspace source, ConversionChange.Swap swap) {
    Conversion conversion = source.getConversion();
    Keyspace.Builder opened =
        ConversionTransition.converted(source).toBuilder()
            .setOverLimit(source.getOverLimit())
            .setOrigin(KeyspaceOrigins.after(source, swap, state.getEpoch()));
    if (conversion.getCopyTo().isEmpty()) {
      opened.setFormerName(source.getFormerName());
    } else {
      opened.setName(conversion.getCopyTo()).getOptionsBuilder().clearReadOnly();
    }
    if (opened.getOptions().getReadOnly()) {
      opened.setFenceEpoch(state.getEpoch());
    }
    return opened;
  }

  /** Adds an empty target. It has no options yet, so no limit refuses a row, and all are synced. */
  private void createTarget() {
    if (KeyspaceIncarnations.areExhausted(state.getNextIncarnation())) {
      throw CapstanException.of(Failure.LIMIT_EXCEEDED, MetadataTransition.INCARNATIONS_EXHAUSTED);
    }
    Keyspace model = Conversions.converted(source(), source().getConversion().getLayout());
    int incarnation =
        KeyspaceIncarnations.of(
            state.getNextIncarnation(), KeyspaceDefinition.of(model).permanent());
    record().setTarget(incarnation);
    state
        .setNextIncarnation(incarnation + 1)
        .addKeyspaces(
            model.toBuilder()
                .setName(Conversions.hiddenName(incarnation))
                .setIncarnation(incarnation)
                .setOptions(KeyspaceOptions.getDefaultInstance())
                .clearFeed());
  }

  /** Restores the source, removes the record, and returns the target's incarnation. */
  private int end() {
    reopen();
    if (source().getConversion().getOwnsFeed()) {
      setFeed(Duration.ZERO);
    }
    editSource().clearConversion();
    int target = record().getTarget();
    state.removeConversions(positionOfRecord());
    return target;
  }

  private void reopen() {
    if (Conversions.isPaused(editSource())) {
      setState(Conversion.State.STATE_COPYING);
      record().clearPausedMembers();
    }
  }

  private void setState(Conversion.State next) {
    editSource().setFenceEpoch(state.getEpoch()).getConversionBuilder().setState(next);
  }

  private void setFeed(Duration retention) {
    var change = AlterKeyspaceRequest.newBuilder().setFeedRetentionMillis(retention.toMillis());
    FeedTransition.apply(editSource(), change.build(), state.getEpoch());
  }

  private void drop(int incarnation) {
    MetadataTransition.remove(state, positionOf(incarnation));
  }

  private List<String> members() {
    return state.getNodesList().stream().map(ClusterState::peerId).toList();
  }

  private Keyspace.Builder editSource() {
    return state.getKeyspacesBuilder(positionOf(subject));
  }

  private ConversionRecord.Builder record() {
    return state.getConversionsBuilder(positionOfRecord());
  }

  private int positionOf(int incarnation) {
    return IntStream.range(0, state.getKeyspacesCount())
        .filter(i -> state.getKeyspacesOrBuilder(i).getIncarnation() == incarnation)
        .findFirst()
        .orElseThrow();
  }

  private int positionOfRecord() {
    return IntStream.range(0, state.getConversionsCount())
        .filter(i -> state.getConversionsOrBuilder(i).getId() == id)
        .findFirst()
        .orElseThrow();
  }
}
