package io.capstan.jepsen.store;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A split, merge or replication change, and the failure that interrupts it. */
public record ScalingFault(Change change, Interruption interruption) {
  /** All combinations by fault name. */
  public static final Map<String, ScalingFault> ALL =
      Stream.of(Change.values())
          .flatMap(
              change -> Stream.of(Interruption.values()).map(how -> new ScalingFault(change, how)))
          .filter(fault ->
              fault.migrates() || fault.hitsNode() || fault.interruption == Interruption.NONE)
          .collect(Collectors.toUnmodifiableMap(ScalingFault::name, fault -> fault));

  public enum Change {
    SPLIT("a shard is split"),
    MERGE("two shards are merged"),
    REPLICATION("the replication factor falls and rises");

    private final String description;

    Change(String description) {
      this.description = description;
    }
  }

  public enum Interruption {
    NONE(""),
    KILL(", and a leader is killed midway"),
    PARTITION(", and a leader is isolated midway"),
    STALL(", and routing is switched late"),
    RETRY(", and responses to writes are lost meanwhile");

    private final String description;

    Interruption(String description) {
      this.description = description;
    }
  }

  /** Returns the scaling fault with this name, if there is one. */
  public static Optional<ScalingFault> of(String fault) {
    return Optional.ofNullable(ALL.get(fault));
  }

  /** Returns true if slices migrate between shards. */
  public boolean migrates() {
    return change != Change.REPLICATION;
  }

  /** Returns true if the servers must let the harness interrupt a migration at a given step. */
  public boolean interruptsMigration() {
    return migrates() && interruption != Interruption.NONE;
  }

  public boolean hitsNode() {
    return interruption == Interruption.KILL || interruption == Interruption.PARTITION;
  }

  public String name() {
    return (change + (interruption == Interruption.NONE ? "" : "-" + interruption))
        .toLowerCase(Locale.ROOT);
  }

  public String description() {
    return change.description + interruption.description;
  }
}
