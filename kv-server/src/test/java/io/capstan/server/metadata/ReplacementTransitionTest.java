package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ReplacementTransitionTest {
  private ClusterMetadata state = Clusters.formed();
  private final int a = create("a");
  private final int b = create("b");
  private final int newA = create("new-a");
  private final int newB = create("new-b");

  @Test
  void replacementsTakeTheirNamesTogetherAndOpenTogether() {
    assertEquals(10, MetadataFormats.of(replace(Map.of("a", newA))));
    ClusterMetadata swapped = apply(replace(Map.of("a", newA, "b", newB))).getMetadata();
    assertEquals(Set.of(a, b), Set.copyOf(state.getReplacedList()));
    assertClosed("a");
    assertClosed("b");
    assertEquals(swapped, apply(replace(Map.of("a", newA, "b", newB))).getMetadata());

    finish(swapped.getEpoch());
    apply(replace(Map.of("a", newA, "b", newB)));

    assertEquals(List.of(newA, newB), List.of(served("a"), served("b")));
    assertEquals(List.of(), state.getReplacedList());
  }

  @Test
  void aDelayedFinishDoesNotOpenALaterReplacement() {
    long first = apply(replace(Map.of("a", newA))).getMetadata().getEpoch();
    apply(replace(Map.of("b", newB)));

    finish(first);

    assertEquals(newA, served("a"));
    assertClosed("b");
    assertTrue(state.getReplacedList().contains(b));
  }

  @Test
  void oneInvalidReplacementPreventsAll() {
    ClusterMetadata before = state;
    for (MetadataCommand invalid :
        List.of(
            replace(Map.of("a", newA, "b", 99)),
            replace(Map.of("a", newA, "b", newA)),
            replace(Map.of("a", newA, "b", a)),
            replace(Map.of("a", newA)).toBuilder().mergeFrom(replace(Map.of("a", newB))).build())) {
      assertTrue(apply(invalid).hasError(), invalid::toString);
      assertEquals(before, state);
    }
  }

  private int create(String name) {
    return apply(Clusters.create(name)).getKeyspace().getIncarnation();
  }

  private static MetadataCommand replace(Map<String, Integer> replacements) {
    var command = MetadataCommand.newBuilder();
    new TreeMap<>(replacements)
        .forEach((name, incarnation) ->
            command
                .getReplaceKeyspacesBuilder()
                .addReplacementsBuilder()
                .setName(name)
                .setReplacement(incarnation));
    return command.build();
  }

  private void finish(long epoch) {
    apply(MetadataCommand.newBuilder().setFinishReplacement(epoch).build());
  }

  private MetadataResult apply(MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state, command);
    state = result.getMetadata();
    return result;
  }

  private int served(String name) {
    return new ClusterState(state).served(name, 0).getIncarnation();
  }

  private void assertClosed(String name) {
    assertEquals(
        Failure.UNAVAILABLE, assertThrows(CapstanException.class, () -> served(name)).failure());
  }
}
