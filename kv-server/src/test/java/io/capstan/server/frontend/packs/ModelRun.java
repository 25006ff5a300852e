package io.capstan.server.frontend.packs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.packs.Request.Write;
import io.capstan.server.testing.Await;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.GetResult;
import io.capstan.v1.Mode;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The steps of one seed. Each disturbs puts in flight, and then retries them. Not thread-safe. */
final class ModelRun {
  enum Step {
    LOST_RESPONSES,
    LOCKED_ROWS,
    LEADER_RESTART,
    SPLIT,
    MERGE
  }

  private static final List<Mode> MODES = List.of(Mode.MODE_STRONG, Mode.MODE_EVENTUAL);

  private final MapModel model = new MapModel();
  private final ModelCluster cluster;
  private final Random random;
  private final Workload workload;
  private final Traffic traffic;

  ModelRun(ModelCluster cluster, long seed) {
    this.cluster = cluster;
    random = new Random(seed);
    workload = new Workload(cluster, model, new Random(random.nextLong()));
    traffic = new Traffic(cluster, model, new Random(random.nextLong()));
  }

  void take(Step step) throws IOException {
    workload.learnShards(Integer.MAX_VALUE);
    Caller bystander = workload.newBulkWriter();
    traffic.complete(bystander.retriable(), () -> Grouping.PACKED);
    round(workload.newPuts());
    switch (step) {
      case LOST_RESPONSES -> loseResponses();
      case LOCKED_ROWS -> writeLockedRows();
      case LEADER_RESTART -> restartLeader();
      case SPLIT -> split();
      case MERGE -> merge();
    }
    traffic.complete(bystander.retriable());
    round(workload.newPuts());
  }

  /** Completes the puts amid retries and gets, and then reads at every node. */
  private void round(List<Write> puts) {
    List<Request> requests = new ArrayList<>(workload.withRetries(puts));
    MODES.forEach(mode -> requests.addAll(workload.sessionGets(mode)));
    traffic.complete(requests);
    MODES.forEach(this::read);
  }

  private void read(Mode mode) {
    traffic.loseResponses(traffic.broadcast(workload.sessionGets(mode)), FrameCall::awaitAll);
    traffic.complete(workload.latestGets(mode));
  }

  /** Sends each put twice in one frame, and others on streams that are canceled. */
  private void loseResponses() {
    List<Write> puts = workload.newPuts();
    traffic.loseResponses(
        traffic.broadcast(Collections.nCopies(2, puts).stream().flatMap(List::stream).toList()),
        FrameCall::awaitAll);
    round(puts);
    puts = workload.newPuts();
    traffic.loseResponses(traffic.broadcast(puts), FrameCall::cancel);
    MODES.forEach(this::read);
    round(puts);
  }

  /** Sends one put per key, so that no later put hides one that has ignored a lock. */
  private void writeLockedRows() {
    List<Write> puts = workload.newBulkWriter().retriable();
    var transaction = new HeldTransaction(cluster, model, workload.newBatch());
    transaction.prepare();
    List<Request> requests = new ArrayList<>(puts);
    requests.addAll(workload.latestGets(Mode.MODE_STRONG));
    var frames =
        cluster.running().stream()
            .map(node -> traffic.send(node, requests, Grouping.PACKED))
            .toList();
    cluster.shards().forEach(cluster::openSession); // lets the puts reach the locks
    transaction.commit();
    read(Mode.MODE_STRONG);
    traffic.loseResponses(frames, FrameCall::awaitAll);
    traffic.complete(puts);
    read(Mode.MODE_STRONG);
  }

  private void restartLeader() throws IOException {
    String leader =
        cluster.openSession(cluster.shards().get(random.nextInt(cluster.shards().size()))).leader();
    List<Write> puts = workload.newPuts();
    var frames = traffic.broadcast(puts);
    cluster.stop(leader);
    traffic.loseResponses(frames, FrameCall::cancel);
    traffic.complete(workload.latestGets(Mode.MODE_STRONG));
    traffic.complete(workload.withRetries(puts));
    List<Write> missed = workload.putsOfNewCallers();
    traffic.complete(missed);
    cluster.start(random.nextBoolean());
    readBack(missed, leader);
    MODES.forEach(this::read);
  }

  /** Reads rows that a node has missed, each after a get that has no floor. */
  private void readBack(List<Write> missed, String node) {
    List<Request> gets = new ArrayList<>();
    for (Write put : missed) {
      gets.add(new Caller().sessionGet(put.keyspace(), put.key()));
      gets.add(put.caller().sessionGet(put.keyspace(), put.key()));
    }
    traffic.loseResponses(List.of(traffic.send(node, gets, Grouping.PACKED)), FrameCall::awaitAll);
  }

  private void split() {
    Shard widest = Collections.max(cluster.shards(), Comparator.comparingInt(Shard::getSlices));
    var change = ChangeShardsRequest.newBuilder();
    change.getSplitBuilder().setShard(widest.getId());
    migrate(change, cluster.shards().size() + 1);
  }

  private void merge() {
    List<Shard> shards = cluster.shards();
    List<Integer> candidates =
        IntStream.range(1, shards.size())
            .filter(i ->
                Math.max(shards.get(i - 1).getId(), shards.get(i).getId())
                    >= ModelCluster.INITIAL_SHARDS)
            .boxed()
            .toList();
    int right = candidates.get(random.nextInt(candidates.size()));
    var change = ChangeShardsRequest.newBuilder();
    change
        .getMergeBuilder()
        .setShard(shards.get(right - 1).getId())
        .setOther(shards.get(right).getId());
    migrate(change, shards.size() - 1);
  }

  private void migrate(ChangeShardsRequest.Builder change, int shards) {
    cluster.changeShards(change);
    Await.until(
        "the cluster has " + shards + " shards",
        () -> {
          round(workload.newPuts());
          return cluster.hasSettledAt(shards);
        });
    workload.learnShards(2);
  }

  /**
   * Checks that packed and single gets return the model's rows, and that packs were served as such.
   */
  void finish() {
    Await.untilPollingSlowly(
        "packed gets return the model's rows",
        () ->
            model
                .finalRows()
                .equals(
                    rows(Grouping.PACKED).entrySet().stream()
                        .collect(
                            Collectors.toMap(
                                Map.Entry::getKey, row -> row.getValue().getValue()))));
    assertEquals(rows(Grouping.SINGLE), rows(Grouping.PACKED));
    assertEquals(EnumSet.allOf(Traffic.Covered.class), traffic.covered());
    assertTrue(cluster.probes().loggedPacks.get() > 0, "no pack has reached a log");
  }

  private Map<ByteString, GetResult> rows(Grouping grouping) {
    Map<ByteString, GetResult> rows = new HashMap<>();
    for (Mode mode : MODES) {
      traffic
          .complete(workload.latestGets(mode), () -> grouping)
          .forEach((get, outcome) -> rows.put(get.key(), outcome.getGet()));
    }
    rows.values().removeIf(row -> !row.getFound());
    return rows;
  }
}
