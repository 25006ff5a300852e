package io.capstan.sim;

import io.capstan.limits.Limits;
import io.capstan.log.v1.CrdtState;
import io.capstan.ring.CrdtKey;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.crdt.PartView;
import io.capstan.server.core.quorum.GcTimes;
import io.capstan.server.eventual.crdt.PartPages;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The checkers of a run's CRDTs. Addition number <i>n</i> to a counter adds 4<sup><i>n</i></sup>,
 * so the counter's value shows which additions it includes, and whether any counts twice.
 */
final class CrdtJudge {
  static final int ADDITIONS_MAX = 31;

  private final SimulatedCluster cluster;
  private final Plan plan;
  private final Map<Integer, CrdtModel> models = new TreeMap<>();
  private final Map<Integer, Integer> additions = new HashMap<>();
  private final Map<Integer, List<Long>> requestIds = new HashMap<>();

  CrdtJudge(SimulatedCluster cluster, Plan plan) {
    this.cluster = cluster;
    this.plan = plan;
  }

  CrdtModel of(int key) {
    return models.computeIfAbsent(key, unused -> new CrdtModel());
  }

  /** Returns the number of a counter's next addition, or empty if its value has no room for one. */
  OptionalLong nextAddition(int key) {
    int number = additions.merge(key, 1, Integer::sum) - 1;
    return number < ADDITIONS_MAX ? OptionalLong.of(number) : OptionalLong.empty();
  }

  /** Returns the numbers of the additions to a counter that were sent with a request id. */
  List<Long> requestIds(int key) {
    return requestIds.computeIfAbsent(key, unused -> new ArrayList<>());
  }

  static long amount(long addition) {
    return 1L << (2 * addition);
  }

  /** Returns the additions that a counter's value includes. */
  Set<Long> additions(int key, long value) {
    Set<Long> found = new TreeSet<>();
    long rest = value;
    for (long addition = 0; addition < ADDITIONS_MAX; addition++) {
      if ((value & amount(addition)) != 0) {
        found.add(addition);
        rest -= amount(addition);
      }
    }
    if (rest != 0) {
      violated(key, "an addition counts twice or negatively in " + Long.toString(value, 4));
    }
    return found;
  }

  void check(String who, int key, CrdtModel.Known floor, Set<Long> found) {
    of(key)
        .wrong(floor, found, cluster.latestMillis())
        .ifPresent(what -> violated(key, who + ": " + what));
  }

  void violated(int key, String what) {
    cluster
        .judge()
        .violated("CRDT %d (%s): %s".formatted(key, cluster.formation().crdt(key).kind(), what));
  }

  /** Returns why the CRDTs have not reached their final state yet, if they have not. */
  Optional<String> unfinished() {
    for (int key : models.keySet()) {
      List<List<RowPage.Entry>> replicas = replicas(key);
      if (replicas.stream().distinct().count() > 1) {
        return Optional.of("CRDT %d differs between replicas".formatted(key));
      } else if (plan.purges()
          && replicas.get(0).stream()
              .anyMatch(entry -> GcTimes.collectableFromMillis(entry.row()) != Long.MAX_VALUE)) {
        return Optional.of("CRDT %d is not folded".formatted(key));
      }
    }
    return Optional.empty();
  }

  /** Checks the final state on the replicas' disks. */
  void atEnd() {
    unfinished().ifPresent(why -> cluster.judge().violated(why + " after all faults were healed"));
    models.forEach((key, model) -> {
      CrdtKey crdt = cluster.formation().crdt(key);
      RowPage rows = new RowPage(replicas(key).get(0), null);
      PartView view =
          new PartView(
              crdt,
              rows.rows().stream()
                  .map(RowPage.Entry::row)
                  .filter(Row::isCrdt)
                  .findFirst()
                  .orElse(null));
      List<Part> parts = view.parts(PartPages.parts(rows), part -> true);
      Set<Long> found =
          crdt.isCounter()
              ? additions(key, parts.stream().mapToLong(part -> part.amount().longValue()).sum())
              : parts.stream().map(part -> part.key().id()).collect(Collectors.toSet());
      CrdtModel.Known floor = model.settledIn(scope -> true);
      check(
          "at the end",
          key,
          plan.mayLoseUnsettled() ? floor : floor.add(model.acknowledged()),
          found);
      checkSize(key, model, view.state());
    });
  }

  /** Checks that removed ids cost a range per writer and per gap, not one per update. */
  private void checkSize(int key, CrdtModel model, CrdtState state) {
    boolean hasOtherGaps = plan.hasRelease2Client() || plan.mayLoseUnsettled() || plan.purges();
    int rangesMax = plan.clients() + state.getEntriesCount() + model.unacknowledged();
    if (!hasOtherGaps && state.getRemovedCount() > rangesMax) {
      violated(
          key,
          "the state grows with every update: %d ranges of removed ids"
              .formatted(state.getRemovedCount()));
    }
  }

  /** Returns the rows of a CRDT on each node that holds its slice. */
  private List<List<RowPage.Entry>> replicas(int key) {
    Formation formation = cluster.formation();
    RowKey prefix =
        new ShardKeys(formation.slice(key))
            .row(formation.crdtKeyspace().getIncarnation(), formation.crdt(key).prefix());
    List<List<RowPage.Entry>> replicas = new ArrayList<>();
    for (String node : cluster.metadata().state().replicasOfSlice(formation.slice(key))) {
      List<RowPage.Entry> rows = new ArrayList<>();
      try (RowStore.View view = cluster.node(node).disk().snapshot()) {
        for (RowStore.Entry entry :
            view.entries(prefix, new PageLimit(Limits.SCAN_ROWS_MAX, Limits.SCAN_BYTES_MAX))) {
          rows.add(
              new RowPage.Entry(
                  RowKey.parse(entry.key()).rest(), RowCodec.decode(entry.key(), entry.value())));
        }
      }
      replicas.add(rows);
    }
    return replicas;
  }
}
