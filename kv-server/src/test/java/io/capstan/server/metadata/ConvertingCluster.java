package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.ConversionChange;
import io.capstan.log.v1.ConversionRecord;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Feature;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceLayout;
import io.capstan.v1.Role;
import java.util.List;
import java.util.function.Consumer;

/** The metadata of a new cluster, and the commands of one conversion at a time. */
final class ConvertingCluster {
  static final KeyspaceLayout STRONG = KeyspaceLayout.getDefaultInstance();
  static final KeyspaceLayout EVENTUAL = KeyspaceLayout.newBuilder().setEventual(true).build();
  static final KeyspaceLayout TAGGED = KeyspaceLayout.newBuilder().setHashTags(true).build();

  ClusterMetadata state = Clusters.formed().toBuilder().setFormat(Feature.LATEST_FORMAT).build();
  long nowMillis = 1_000_000;

  Keyspace apply(MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state, command);
    assertFalse(result.hasError(), result.getError()::toString);
    state = result.getMetadata();
    return result.getKeyspace();
  }

  void assertRefused(Failure failure, String text, MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state, command);
    assertEquals(failure.proto(), result.getError().getCode(), result.getError()::toString);
    assertTrue(result.getError().getMessage().contains(text), result.getError()::toString);
    assertEquals(state, result.getMetadata());
  }

  void assertNoEffect(MetadataCommand command) {
    ClusterMetadata before = state;
    apply(command);
    assertEquals(before, state);
  }

  ClusterState view() {
    return new ClusterState(state);
  }

  Keyspace keyspace(String name) {
    return view().keyspace(name, 0);
  }

  List<String> names() {
    return state.getKeyspacesList().stream().map(Keyspace::getName).toList();
  }

  ConversionRecord record() {
    return state.getConversions(0);
  }

  Keyspace target() {
    return state.getKeyspacesList().stream()
        .filter(keyspace -> keyspace.getIncarnation() == record().getTarget())
        .findAny()
        .orElseThrow();
  }

  static MetadataCommand command(Consumer<MetadataCommand.Builder> fields) {
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    fields.accept(command);
    return command.build();
  }

  static MetadataCommand alter(String name, Consumer<AlterKeyspaceRequest.Builder> options) {
    return command(it -> options.accept(it.getAlterKeyspaceBuilder().setName(name)));
  }

  MetadataCommand begin(String name, KeyspaceLayout layout, String copyTo) {
    return command(it ->
        it.getChangeConversionBuilder()
            .getBeginBuilder()
            .setTimeMillis(nowMillis)
            .getRequestBuilder()
            .setName(name)
            .setIncarnation(keyspace(name).getIncarnation())
            .setLayout(layout)
            .setCopyTo(copyTo));
  }

  static MetadataCommand cancel(String name, long id) {
    return command(
        it -> it.getChangeConversionBuilder().getCancelBuilder().setName(name).setId(id));
  }

  MetadataCommand rename(String name, String newName) {
    return command(it ->
        it.getRenameKeyspaceBuilder()
            .setName(name)
            .setIncarnation(keyspace(name).getIncarnation())
            .setNewName(newName));
  }

  /** Returns a command of the current run. */
  MetadataCommand step(Consumer<ConversionChange.Builder> kind) {
    return command(it ->
        kind.accept(
            it.getChangeConversionBuilder().setId(record().getId()).setRun(record().getRun())));
  }

  /** Claims and pauses the conversion, and returns the swap of that pause. */
  MetadataCommand pause() {
    apply(step(it -> it.setClaim(true)));
    long fence = apply(step(it -> it.setPause(true))).getFenceEpoch();
    return step(it ->
        it.getSwapBuilder()
            .setFenceEpoch(fence)
            .setTimeMillis(nowMillis)
            .setLatestStampMillis(nowMillis - 1));
  }

  Keyspace convert(String name, KeyspaceLayout layout) {
    apply(begin(name, layout, ""));
    return apply(pause());
  }

  void grantRead(String user, String... keyspaces) {
    apply(
        command(it -> {
          var grants = it.getChangeUserBuilder().setName(user).getGrantsBuilder();
          for (String keyspace : keyspaces) {
            grants.addGrantsBuilder().setRole(Role.ROLE_READ).setKeyspace(keyspace);
          }
        }));
  }

  List<String> grants(String user) {
    return view().user(user).orElseThrow().getUser().getGrantsList().stream()
        .map(grant -> grant.getKeyspace())
        .toList();
  }
}
