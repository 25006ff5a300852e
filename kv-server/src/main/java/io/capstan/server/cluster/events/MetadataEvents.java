package io.capstan.server.cluster.events;

import io.capstan.diagnosis.Words;
import io.capstan.ring.SliceRanges;
import io.capstan.server.cluster.events.Event.Kind;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Conversion;
import io.capstan.v1.Duty;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Migration;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A listener that records the differences between successive cluster states as events. A node that
 * was cut off records them late, but in the same words as the others. Thread-safe.
 */
public final class MetadataEvents implements Consumer<ClusterState> {
  private final EventLog log;
  private @Nullable ClusterState previous;

  public MetadataEvents(EventLog log) {
    this.log = log;
  }

  @Override
  public synchronized void accept(ClusterState after) {
    ClusterState before = previous;
    previous = after;
    if (before != null) {
      members(before, after);
      moves(before, after);
      migrations(before, after);
      limits(before, after);
      conversions(before, after);
      if (after.metadata().getFormat() > before.metadata().getFormat()) {
        add(Kind.CHANGE, "The cluster was upgraded to format " + after.metadata().getFormat());
      }
    }
  }

  private void members(ClusterState before, ClusterState after) {
    for (Node node : after.nodes()) {
      Node known = before.node(node.getId()).orElse(null);
      if (known == null) {
        add(Kind.CHANGE, "Node " + node.getId() + " joined the cluster");
      } else if (!known.getIncarnation().equals(node.getIncarnation())) {
        add(Kind.CHANGE, "Node " + node.getId() + " rejoined with an empty disk");
      } else if (node.getDuty() == Duty.DUTY_LEAVES && known.getDuty() != Duty.DUTY_LEAVES) {
        add(Kind.CHANGE, "Node " + node.getId() + " began to drain");
      }
    }
    before.nodes().stream()
        .filter(node -> after.node(node.getId()).isEmpty())
        .forEach(node -> add(Kind.CHANGE, "Node " + node.getId() + " left the cluster"));
  }

  /** Records each move of a Raft replica, but only the start and the end of all slice moves. */
  private void moves(ClusterState before, ClusterState after) {
    if (!before.slicesAreMoving() && after.slicesAreMoving()) {
      add(Kind.MOVE, "Replicas of EVENTUAL slices began to move");
    } else if (before.slicesAreMoving() && !after.slicesAreMoving()) {
      add(Kind.MOVE, "Replicas of EVENTUAL slices finished moving");
    }
    for (Shard group : after.groups()) {
      before
          .findGroup(group.getLineage())
          .ifPresent(known ->
              moved(after.nameOf(group), known.getReplicasList(), group.getReplicasList()));
    }
  }

  private void moved(String group, List<String> before, List<String> after) {
    String from = Words.list(before.stream().filter(node -> !after.contains(node)).toList());
    String to = Words.list(after.stream().filter(node -> !before.contains(node)).toList());
    if (!to.isEmpty()) {
      String verb =
          from.isEmpty() ? "became a replica of" : "replaced " + from + " as a replica of";
      log.add(Event.inSeries(Kind.MOVE, "Node " + to + " " + verb, group, ""));
    } else if (!from.isEmpty()) {
      log.add(Event.inSeries(Kind.MOVE, "Node " + from + " ceased to be a replica of", group, ""));
    }
  }

  private void migrations(ClusterState before, ClusterState after) {
    for (Migration migration : before.migrations()) {
      if (after.migrations().stream().noneMatch(each -> each.getId() == migration.getId())) {
        Shard target = after.layout().find(migration.getTarget());
        boolean arrived =
            migration.getSwitched()
                || (target != null
                    && SliceRanges.contains(SliceRanges.of(target), migration.getSlices()));
        add(Kind.SPLIT, describe(migration) + (arrived ? " finished" : " was canceled"));
      }
    }
    // Only the first migration runs.
    if (!after.migrations().isEmpty()) {
      Migration running = after.migrations().get(0);
      if (before.migrations().isEmpty() || before.migrations().get(0).getId() != running.getId()) {
        add(Kind.SPLIT, describe(running) + " began" + purpose(running, after));
      }
    }
  }

  private static String describe(Migration migration) {
    return "The migration of slices %s from shard %d to shard %d"
        .formatted(
            SliceRanges.format(migration.getSlices()),
            migration.getSource(),
            migration.getTarget());
  }

  private static String purpose(Migration migration, ClusterState state) {
    Shard source = state.layout().find(migration.getSource());
    Shard target = state.layout().find(migration.getTarget());
    if (source != null && SliceRanges.of(source).equals(migration.getSlices())) {
      return ", to merge them";
    }
    return target != null && target.getSlices() == 0 ? ", to split the shard" : "";
  }

  private void limits(ClusterState before, ClusterState after) {
    Set<Integer> over =
        before.metadata().getKeyspacesList().stream()
            .filter(Keyspace::getOverLimit)
            .map(Keyspace::getIncarnation)
            .collect(Collectors.toSet());
    for (Keyspace keyspace : after.metadata().getKeyspacesList()) {
      String name = keyspace.getName();
      boolean wasOver =
          over.contains(keyspace.getIncarnation())
              || keyspace.getOrigin().getReplacedList().stream().anyMatch(over::contains);
      if (keyspace.getOverLimit() && !wasOver) {
        add(Kind.FAILURE, "Keyspace " + name + " exceeded its size limit");
      } else if (wasOver && !keyspace.getOverLimit()) {
        add(Kind.RECOVERY, "Keyspace " + name + " accepts writes again");
      }
    }
  }

  private void conversions(ClusterState before, ClusterState after) {
    for (Keyspace keyspace : after.metadata().getKeyspacesList()) {
      if (!keyspace.hasConversion() && !keyspace.hasOrigin()) {
        continue;
      }
      String name = keyspace.getName();
      Conversion conversion = keyspace.getConversion();
      String subject =
          "The %s of keyspace %s"
              .formatted(conversion.getCopyTo().isEmpty() ? "conversion" : "copy", name);
      boolean isNew = conversion.getId() > before.epoch();
      if (keyspace.getOrigin().getEpoch() > before.epoch()) {
        String source = keyspace.getOrigin().getCopyOf();
        add(
            Kind.CHANGE,
            "Keyspace "
                + name
                + (source.isEmpty() ? " was converted" : " was copied from " + source));
      }
      if (conversion.getState() == Conversion.State.STATE_FAILED) {
        if (isNew || wasRunning(before, conversion)) {
          add(Kind.FAILURE, subject + " failed");
        }
      } else if (isNew) {
        add(Kind.CHANGE, subject + " began");
      }
    }
  }

  private static boolean wasRunning(ClusterState state, Conversion conversion) {
    return state.metadata().getConversionsList().stream()
        .anyMatch(record -> record.getId() == conversion.getId());
  }

  private void add(Kind kind, String sentence) {
    log.add(Event.of(kind, sentence + "."));
  }
}
