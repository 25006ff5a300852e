package io.capstan.jepsen.store.capstan;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ClusterProbe;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.store.ScalingChange;
import io.capstan.jepsen.store.ScalingFault;
import io.capstan.v1.Migration;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * A split or merge of random shards. A migration of few rows is too brief to be interrupted by
 * chance, so the server fault {@code migration=FILE} suspends it after a random step until a leader
 * has been killed or isolated. Not thread-safe.
 */
final class SplitOrMerge implements ScalingChange {
  /** The control file, relative to a node's directory. */
  static final String FILE = "migration.step";

  private static final List<String> STEPS = List.of("begin", "chunk", "freeze", "activate");
  private static final int SHARDS_MAX = 4;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration STALL = Duration.ofMillis(1_500);

  private final ScalingFault fault;
  private final Resharder resharder;
  private final ProcessCluster cluster;
  private final ClusterProbe probe;
  private final RandomGenerator random;

  /** Receives the first slice of every shard, before the request that may create the shard. */
  private final IntConsumer shardStarts;

  private int shardsAfter;
  private String evidence = "no migration was queued";

  SplitOrMerge(
      ScalingFault fault,
      Resharder resharder,
      ProcessCluster cluster,
      ClusterProbe probe,
      RandomGenerator random,
      IntConsumer shardStarts) {
    this.fault = fault;
    this.resharder = resharder;
    this.cluster = cluster;
    this.probe = probe;
    this.random = random;
    this.shardStarts = shardStarts;
  }

  @Override
  public void begin() {
    boolean split = fault.change() == ScalingFault.Change.SPLIT;
    if (resharder.shards().size() == (split ? SHARDS_MAX : 1)) {
      queue(!split);
      finish();
    }
    switch (fault.interruption()) {
      case NONE -> queue(split);
      case KILL, PARTITION -> interrupt(split, "hold " + STEPS.get(random.nextInt(STEPS.size())));
      case RETRY -> interrupt(split, "lose-responses");
      case STALL -> {
        interrupt(split, "hold activate");
        Await.sleep(STALL);
      }
    }
  }

  /** Splits the widest shard, or merges a random pair of adjacent ones. */
  private void queue(boolean split) {
    List<Shard> shards = resharder.shards();
    shardsAfter = shards.size() + (split ? 1 : -1);
    shards.forEach(shard -> shardStarts.accept(shard.getFirstSlice()));
    if (split) {
      Shard widest = Collections.max(shards, Comparator.comparingInt(Shard::getSlices));
      shardStarts.accept(Resharder.splitPoint(widest));
      resharder.split(widest);
    } else {
      int first = random.nextInt(shards.size() - 1);
      resharder.merge(shards.get(first), shards.get(first + 1));
    }
    evidence = "the change from %d to %d shards was queued".formatted(shards.size(), shardsAfter);
  }

  /** Queues the migration, and blocks until a server has followed the instruction. */
  private void interrupt(boolean split, String instruction) {
    long before = hits();
    instruct(instruction);
    queue(split);
    var unused =
        Await.system()
            .until(() -> "a node confirms: " + instruction, TIMEOUT, () -> hits() > before);
    evidence += ", and a node confirmed \"" + instruction + "\"";
  }

  private void instruct(String instruction) {
    cluster
        .nodes()
        .forEach(node -> new FaultFile(node.plan().directory().resolve(FILE)).write(instruction));
  }

  private long hits() {
    return cluster.nodes().stream()
        .mapToLong(node -> node.plan().directory().resolve(FILE + ".hits").toFile().length())
        .sum();
  }

  /** Returns the leader of the source in half of all cases, because it drives the migration. */
  @Override
  public String victim() {
    Migration running = resharder.migrations().get(0);
    return switch (random.nextInt(4)) {
      case 0 -> leader("metadata group", probe::metadataLeader);
      case 1 -> leader("target", () -> probe.shardLeader(running.getTarget()));
      default -> leader("source", () -> probe.shardLeader(running.getSource()));
    };
  }

  private String leader(String group, Supplier<Optional<String>> lookup) {
    String leader = ClusterProbe.awaitLeader("the " + group, TIMEOUT, lookup);
    evidence += "; %s led the %s".formatted(leader, group);
    return leader;
  }

  @Override
  public void resume() {
    if (fault.interruptsMigration()) {
      instruct("");
    }
  }

  @Override
  public void finish() {
    resharder.await(shardsAfter, TIMEOUT);
  }

  @Override
  public String evidence() {
    return evidence;
  }
}
