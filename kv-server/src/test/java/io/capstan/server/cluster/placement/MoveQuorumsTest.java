package io.capstan.server.cluster.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.core.quorum.Quorums;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Quorum;
import io.capstan.v1.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Checks every pair of replica sets, every keyspace, and every subset of the old replicas. */
class MoveQuorumsTest {
  private static final int REPLICAS_MAX = 7;

  @Test
  void aReductionCanDropALostMinority() {
    for (MoveQuorums move : moves()) {
      List<String> old = move.slice().getReplicasList();
      List<String> next = move.slice().getNextReplicasList();
      if (old.containsAll(next) && 2 * next.size() > old.size()) {
        assertTrue(move.areEnoughSources(next, node -> true), move::toString);
      }
    }
  }

  @Test
  void theSourcesIncludeEveryMajorityWriteAndEveryWriteToALiveLeaver() {
    for (MoveQuorums move : moves()) {
      List<String> old = move.slice().getReplicasList();
      assertTrue(move.areEnoughSources(old, node -> false));
      for (List<String> sources : subsets(old)) {
        List<String> missed = old.stream().filter(node -> !sources.contains(node)).toList();
        if (move.areEnoughSources(sources, node -> true)) {
          assertTrue(2 * missed.size() <= old.size(), () -> move + " misses " + missed);
        }
        if (move.areEnoughSources(sources, node -> false)) {
          assertTrue(move.slice().getNextReplicasList().containsAll(missed), move::toString);
        }
      }
    }
  }

  @Test
  void majorityAndBoundedReadsOverlapTheConsolidatedCopies() {
    for (MoveQuorums move : moves()) {
      int replicas = move.slice().getNextReplicasCount();
      int bounded = Quorums.overlapping(replicas, minWrite(move));
      assertTrue(move.copiesNeeded().size() <= replicas, move::toString);
      assertTrue(2 * move.copiesNeeded().size() > replicas, move::toString);
      assertTrue(move.copiesNeeded().size() + bounded > replicas, move::toString);
    }
  }

  @Test
  void aMoveFinishesOnlyOnceTheOldReplicasCannotServeAStaleRead() {
    for (MoveQuorums move : moves()) {
      List<String> old = move.slice().getReplicasList();
      for (List<String> informed : subsets(old)) {
        Map<String, Long> epochs = informed(informed);
        int stale = old.size() - informed.size();
        boolean staleMajority = 2 * stale > old.size();
        assertEquals(
            !staleMajority && informed.size() >= minWrite(move),
            move.canFinish(epochs, node -> false),
            move::toString);
        if (move.slice().getNextReplicasCount() != old.size()) {
          assertEquals(!staleMajority, move.canFinish(epochs, node -> true), move::toString);
        }
      }
    }
  }

  @Test
  void aSwapWaitsForNoFencedReplicaButStillNeedsAMajority() {
    Slice slice =
        Slice.newBuilder().addAllReplicas(nodes(0, 5)).addAllNextReplicas(nodes(1, 5)).build();
    var move = new MoveQuorums(slice, keyspaces(5), nodes(0, 2), node -> "");

    assertTrue(move.areEnoughSources(nodes(2, 3), node -> false));
    assertFalse(move.areEnoughSources(nodes(2, 2), node -> true));
  }

  @Test
  void aMoveWithinARegionWaitsForThatRegionAndNoOther() {
    List<String> next = List.of("n9", "n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8");
    MoveQuorums move = inRegions(next);
    List<String> withoutNeighbors = List.of("n0", "n3", "n4", "n5", "n6", "n7", "n8");
    assertFalse(move.areEnoughSources(withoutNeighbors, node -> true));
    assertFalse(move.canFinish(informed(withoutNeighbors), node -> true));
    assertTrue(move.areEnoughSources(nodes(0, 6), node -> false));
    assertTrue(move.canFinish(informed(nodes(0, 6)), node -> true));
  }

  @Test
  void aLostRegionCanBeRetiredAndASmallerOneKeepsItsMajority() {
    assertFalse(inRegions(nodes(3, 6)).areEnoughSources(nodes(3, 6), node -> false));
    assertTrue(inRegions(nodes(3, 6)).areEnoughSources(nodes(3, 6), node -> true));
    assertFalse(inRegions(nodes(1, 8)).copiesNeeded().isMetBy(nodes(2, 7)::contains));
    assertTrue(inRegions(nodes(1, 8)).copiesNeeded().isMetBy(nodes(1, 5)::contains));
  }

  @Test
  void aRegionFillsWhileALostOneAwaitsItsRetirement() {
    Slice.Builder slice =
        Slice.newBuilder().addAllReplicas(nodes(0, 6)).addAllNextReplicas(nodes(0, 7));
    UnaryOperator<String> regionOf = node -> "r" + Integer.parseInt(node.substring(1)) / 3;
    var retiring =
        new MoveQuorums(
            slice.addAllPlannedReplicas(nodes(3, 6)).build(), keyspaces(6), List.of(), regionOf);
    var staying =
        new MoveQuorums(
            slice.addAllPlannedReplicas(nodes(0, 3)).build(), keyspaces(6), List.of(), regionOf);

    assertTrue(retiring.areEnoughSources(nodes(3, 3), nodes(0, 3)::contains));
    assertFalse(retiring.areEnoughSources(nodes(3, 3), node -> false));
    assertFalse(staying.areEnoughSources(nodes(3, 3), nodes(0, 3)::contains));
  }

  /** Returns a move from n0 to n8, in regions of three. Node n9 is in the first region. */
  private static MoveQuorums inRegions(List<String> next) {
    Slice slice =
        Slice.newBuilder()
            .addAllReplicas(nodes(0, 9))
            .addAllNextReplicas(next)
            .addAllPlannedReplicas(next)
            .build();
    return new MoveQuorums(
        slice,
        List.of(Keyspace.getDefaultInstance()),
        List.of(),
        node -> "r" + Integer.parseInt(node.substring(1)) / 3 % 3);
  }

  private static Map<String, Long> informed(List<String> nodes) {
    return nodes.stream().collect(Collectors.toMap(node -> node, node -> 1L));
  }

  private static int minWrite(MoveQuorums move) {
    return move.keyspaces().get(0).getOptions().getMinWrite();
  }

  /** Returns all reductions, swaps and additions, with all valid write options. */
  private static List<MoveQuorums> moves() {
    List<MoveQuorums> moves = new ArrayList<>();
    for (int old = 1; old <= REPLICAS_MAX; old++) {
      for (int next = 1; next <= old + 1; next++) {
        Slice slice =
            Slice.newBuilder()
                .setChangedEpoch(1)
                .addAllReplicas(nodes(0, old))
                .addAllNextReplicas(nodes(next == old ? 1 : 0, next))
                .build();
        keyspaces(Math.min(old, next))
            .forEach(keyspace -> moves.add(new MoveQuorums(slice, List.of(keyspace))));
      }
    }
    return moves;
  }

  private static List<Keyspace> keyspaces(int replicas) {
    List<Keyspace> keyspaces = new ArrayList<>();
    for (Quorum write : List.of(Quorum.QUORUM_ONE, Quorum.QUORUM_UNSPECIFIED, Quorum.QUORUM_ALL)) {
      int size =
          switch (write) {
            case QUORUM_ONE -> 1;
            case QUORUM_ALL -> replicas;
            default -> Quorums.majority(replicas);
          };
      for (int least = 1; least <= size; least++) {
        keyspaces.add(
            Keyspace.newBuilder()
                .setOptions(KeyspaceOptions.newBuilder().setWriteQuorum(write).setMinWrite(least))
                .build());
      }
    }
    return keyspaces;
  }

  private static List<String> nodes(int first, int count) {
    return IntStream.range(first, first + count).mapToObj(i -> "n" + i).toList();
  }

  private static List<List<String>> subsets(List<String> nodes) {
    return IntStream.range(0, 1 << nodes.size())
        .mapToObj(bits ->
            nodes.stream().filter(node -> ((bits >> nodes.indexOf(node)) & 1) == 1).toList())
        .toList();
  }
}
