package io.capstan.jepsen.lab.scenario;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.lab.load.RowWriters;
import io.capstan.runtime.Randoms;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * A lab that moves replicas between nodes under write load and kills the coordinator, source or
 * destination of each move at a random time. Every move must resume and complete, no acknowledged
 * write may be lost, and all replicas must converge.
 */
public final class MovesLab implements Lab {
  private static final int CLIENTS = 8;

  /** The approximate duration of a move in an idle cluster with few rows. */
  private static final int MOVE_MILLIS = 8_000;

  @Override
  public String name() {
    return "moves";
  }

  @Override
  public String description() {
    return "killing a node during a replica move loses no writes";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(2);
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("1..4");
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws InterruptedException {
    RandomGenerator random = Randoms.seeded(seed);
    try (LabCluster cluster = new LabCluster(context.directory(), name(), Map.of());
        RowWriters writers = new RowWriters()) {
      ServerProcess fourth = cluster.nodes().add(cluster.nodes().joining("n4"));
      fourth.start();
      cluster.nodes().awaitReady(fourth.id());
      writers.start(cluster.client().keyspace("strong"), CLIENTS);
      writers.start(cluster.client().keyspace("eventual"), CLIENTS);
      Members members = new Members(cluster.client());
      String spare = fourth.id();
      int moves = brief ? 1 : 5;
      for (int move = 0; move < moves; move++) {
        String source = "n" + (1 + random.nextInt(3));
        source = source.equals(spare) ? fourth.id() : source;
        members.swap(source, spare);
        Await.sleep(Duration.ofMillis(random.nextInt(MOVE_MILLIS)));
        String killed = participant(random.nextInt(3), source, spare, cluster.client());
        killAndStart(cluster.nodes(), killed);
        members.awaitMoved();
        context
            .progress()
            .accept(
                "move %d of %d, from %s to %s, completed; %s was killed during it"
                    .formatted(move + 1, moves, source, spare, killed));
        spare = source;
      }
      writers.stop();
      cluster.awaitEqual();
      return writers.outcome();
    }
  }

  private static String participant(
      int which, String source, String receiver, CapstanClient client) {
    return switch (which) {
      case 0 -> source;
      case 1 -> receiver;
      default -> coordinator(client).orElse(source);
    };
  }

  /** Returns the leader of the metadata group, if known. */
  private static Optional<String> coordinator(CapstanClient client) {
    String holder =
        client.cluster().toCompletableFuture().join().toProto().getMetadataGroup().getReplicas(0);
    String leader =
        client.admin().nodeStatus(holder).toCompletableFuture().join().getMetadata().getLeader();
    return Optional.of(leader).filter(id -> !id.isEmpty());
  }

  private static void killAndStart(ProcessCluster nodes, String id) {
    nodes.node(id).kill();
    nodes.node(id).start();
    nodes.awaitReady(id);
  }
}
