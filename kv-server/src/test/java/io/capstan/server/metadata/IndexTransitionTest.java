package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.index.IndexDefinitions;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Feature;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexSettings;
import io.capstan.v1.Keyspace;
import java.util.List;
import org.junit.jupiter.api.Test;

class IndexTransitionTest {
  private ClusterMetadata state = Clusters.formed();

  @Test
  void aCreationIsIdempotentAndNeverChangesFields() {
    IndexSettings first = apply(create("strong", "a", "/x"));
    ClusterMetadata before = state;
    assertEquals(first, apply(create("strong", "a", "/x")));
    assertEquals(before, state);
    assertRefused(Failure.INDEX_EXISTS, create("strong", "a", "/y"));
  }

  @Test
  void aDelayedDropSparesANewerIndexOfTheSameName() {
    MetadataCommand drop = drop("a", apply(create("strong", "a", "/x")).getIndexes(0).getId());
    assertEquals(0, apply(drop).getIndexesCount());
    assertRefused(Failure.INDEX_UNKNOWN, drop("a", 0));
    IndexSettings again = apply(create("strong", "a", "/x"));
    assertEquals(again, apply(drop));
    assertRefused(Failure.INDEX_UNKNOWN, drop("a", again.getVersion() + 1));
    assertEquals(0, apply(drop("a", 0)).getIndexesCount());
  }

  @Test
  void aRequestForADroppedKeyspaceSparesItsSuccessor() {
    apply(Clusters.drop("strong"));
    apply(Clusters.create("strong"));
    int id = apply(create("strong", "a", "/x")).getIndexes(0).getId();
    assertRefused(Failure.KEYSPACE_GONE, drop("a", id));
  }

  @Test
  void otherKindsOfKeyspaceAndANinthIndexAreRefused() {
    assertRefused(Failure.OPERATION_UNSUPPORTED, create("eventual", "a", "/x"));
    assertRefused(Failure.KEYSPACE_UNKNOWN, create("absent", "a", "/x"));
    for (int i = 0; i < IndexDefinitions.INDEXES_MAX; i++) {
      apply(create("strong", "i" + i, "/x"));
    }
    assertRefused(Failure.LIMIT_EXCEEDED, create("strong", "a", "/x"));
    apply(create("strong", "i0", "/x"));
  }

  @Test
  void bothCommandsWaitForTheUpgrade() {
    for (MetadataCommand command : List.of(create("strong", "a", "/x"), drop("a", 0))) {
      assertEquals(Feature.INDEXES, MetadataFormats.clusterWide(command));
      assertEquals(11, MetadataFormats.of(command));
    }
  }

  @Test
  void theLiveIndexesPrevailInAReplacement() {
    for (String name : List.of("a", "b", "c")) {
      apply(create("strong", name, "/live"));
    }
    apply(Clusters.create("copy"));
    apply(create("copy", "b", "/own"));
    int built = apply(create("copy", "c", "/live")).getIndexes(1).getId();
    for (int i = 0; i < 6; i++) {
      apply(create("copy", "x" + i, "/own"));
    }
    var replace = MetadataCommand.newBuilder();
    replace
        .getReplaceKeyspacesBuilder()
        .addReplacementsBuilder()
        .setName("strong")
        .setReplacement(keyspace("copy").getIncarnation());
    apply(replace.build());

    List<IndexDefinition> indexes = keyspace("strong").getIndexes().getIndexesList();
    assertEquals(
        List.of("c/live", "x0/own", "x1/own", "x2/own", "x3/own", "x4/own", "a/live", "b/live"),
        indexes.stream().map(index -> index.getName() + index.getFields(0)).toList());
    assertEquals(built, indexes.get(0).getId());
    assertEquals(8, indexes.stream().map(IndexDefinition::getId).distinct().count());
  }

  @Test
  void aRecoveryOutranksTheDefinitionsThatItHasLost() {
    ClusterState survivor = new ClusterState(state);
    IndexSettings lost = apply(create("strong", "a", "/x"));
    state = SingleNodeRecovery.state(survivor, SingleNodeRecovery.losses(survivor, "n1", 0), "new");

    assertTrue(keyspace("strong").getIndexes().getVersion() > lost.getVersion());
    assertFalse(keyspace("eventual").hasIndexes());
    assertTrue(apply(create("strong", "a", "/y")).getIndexes(0).getId() > lost.getVersion());
  }

  private Keyspace keyspace(String name) {
    return new ClusterState(state).keyspace(name, 0);
  }

  private IndexSettings apply(MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state, command);
    assertFalse(result.hasError(), result.getError()::toString);
    state = result.getMetadata();
    return result.getKeyspace().getIndexes();
  }

  private void assertRefused(Failure failure, MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state, command);
    assertEquals(failure.proto(), result.getError().getCode());
    assertEquals(state, result.getMetadata());
  }

  private static MetadataCommand create(String keyspace, String name, String field) {
    var command = MetadataCommand.newBuilder();
    command.getCreateIndexBuilder().setKeyspace(keyspace).setName(name).addFields(field);
    return command.build();
  }

  private static MetadataCommand drop(String name, int id) {
    var command = MetadataCommand.newBuilder();
    command
        .getDropIndexBuilder()
        .setKeyspace("strong")
        .setKeyspaceIncarnation(1)
        .setName(name)
        .setId(id);
    return command.build();
  }
}
