package io.capstan.server.eventual.slice;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.hints.HintDelivery;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.HintKeeper;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.metadata.MembershipView;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Hinted handoff to whole regions (repair.md Q19). A write that no replica of a region has stored
 * leaves one hint, which is delivered to all of them through a relay. Thread-safe.
 *
 * @param replicas returns the replica on any node
 * @param keeper stores a hint for a replica that misses the delivery
 */
public record RegionHints(
    MembershipView view,
    RegionRoutes routes,
    Function<String, Optional<Replica>> replicas,
    HintKeeper keeper) {
  /** The prefix of a region's hint target. It has a space, which no node id can contain. */
  private static final String PREFIX = "region ";

  /** Returns the name under which a region's hints are stored. */
  public static String target(String region) {
    return PREFIX + region;
  }

  /** Returns the targets whose hints are kept: all members, and the regions that hold slices. */
  public static Set<String> targets(MembershipView view) {
    Set<String> targets = new HashSet<>();
    for (Node node : view.members()) {
      targets.add(node.getId());
      if (!node.getRegion().isEmpty() && view.get().holdsSlices(node.getId())) {
        targets.add(target(node.getRegion()));
      }
    }
    return targets;
  }

  static boolean isRegion(String target) {
    return target.startsWith(PREFIX);
  }

  /** Returns the nodes for which a target stands. */
  static List<String> nodes(MembershipView view, String target) {
    return isRegion(target)
        ? view.members().stream()
            .filter(node -> target(node.getRegion()).equals(target))
            .map(Node::getId)
            .toList()
        : List.of(target);
  }

  /** Returns the replica to which a target's hints are delivered, if there is one now. */
  public Optional<Replica> receiver(String target) {
    if (!isRegion(target)) {
      return replicas.apply(target);
    }
    List<Replica> members =
        nodes(view, target).stream()
            .flatMap(node -> replicas.apply(node).stream())
            .filter(Replica::isReachable)
            .toList();
    if (members.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new ForwardingReplica(members.get(0)) {
          @Override
          public boolean hasRoomFor(Row row) {
            return members.stream().anyMatch(member -> member.hasRoomFor(row));
          }

          @Override
          public CompletionStage<Stored> store(ReplicaKey key, Row row) {
            List<String> nodes = routes.holders(key.slice(), target.substring(PREFIX.length()));
            return routes
                .store(nodes, key, row)
                .thenCompose(results -> settle(nodes, results, key, row));
          }
        });
  }

  /** Fails if all replicas still need the row, and otherwise stores hints for those that do. */
  private CompletionStage<Stored> settle(
      List<String> nodes, List<CompletableFuture<Stored>> results, ReplicaKey key, Row row) {
    List<String> missed = new ArrayList<>();
    for (int i = 0; i < nodes.size(); i++) {
      if (results
          .get(i)
          .handle((stored, failure) -> failure != null && !HintDelivery.isObsolete(failure))
          .join()) {
        missed.add(nodes.get(i));
      }
    }
    if (!nodes.isEmpty() && missed.size() == nodes.size()) {
      return results.get(0);
    }
    missed.forEach(node -> keeper.keep(node, key, row));
    return CompletableFuture.completedFuture(new Stored(LastWriteWins.Fate.STORED, false));
  }
}
