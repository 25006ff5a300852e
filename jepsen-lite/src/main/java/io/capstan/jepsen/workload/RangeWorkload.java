package io.capstan.jepsen.workload;

import io.capstan.client.retry.Requests;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.history.History;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/** A workload of {@link RangeRequests}, whose clients are divided evenly among its subworkloads. */
record RangeWorkload(String name, String description, List<Subworkload> subworkloads)
    implements Workload {
  /** The requests and checks for the groups whose names have a prefix. */
  record Subworkload(
      String prefix,
      Function<RangeRequests, Request> next,
      BiFunction<History, Bounds, Judgement> judge) {}

  private static final Subworkload BANKS =
      new Subworkload(
          RangeRequests.BANK,
          RangeRequests::onBank,
          (history, bounds) -> RangeJudge.judgeBanks(history));
  private static final Subworkload ORDERS =
      new Subworkload(
          RangeRequests.CUSTOMER,
          RangeRequests::onOrders,
          (history, bounds) -> RangeJudge.judgeOrders(history));
  private static final Subworkload LISTS =
      new Subworkload(RangeRequests.LISTS, RangeRequests::onLists, RangeJudge::judgeLists);

  static final List<Workload> ALL =
      List.of(
          new RangeWorkload(
              "bank-scan",
              "like bank, with bounded increments, and totals read by scans",
              List.of(BANKS)),
          new RangeWorkload(
              "orders",
              "range reads limit each customer to three orders, amid range deletes",
              List.of(ORDERS)),
          new RangeWorkload(
              "list-scan",
              "scans of lists in several shards, amid plain writes and transactions",
              List.of(LISTS)),
          new RangeWorkload(
              "ranges",
              "bank-scan, orders and list-scan in one run",
              List.of(BANKS, ORDERS, LISTS)));

  @Override
  public boolean suits(Lane lane) {
    return lane.supportsTransactions();
  }

  @Override
  public Requests requests(int client, List<String> nodes, RandomGenerator random) {
    RangeRequests requests = new RangeRequests(client / subworkloads.size(), nodes, random);
    return () -> subworkloads.get(client % subworkloads.size()).next.apply(requests);
  }

  @Override
  public List<Request> lastReads(List<Request> sent, List<String> nodes) {
    return sent.stream()
        .map(Request::key)
        .distinct()
        .flatMap(group -> nodes.stream().map(node -> RangeRequests.readAll(group, node)))
        .toList();
  }

  @Override
  public Judgement judge(LaneHistory lane, Bounds bounds) {
    return subworkloads.stream()
        .map(subworkload ->
            subworkload.judge.apply(
                HistoryTransforms.filterKeys(
                    key -> key.startsWith(subworkload.prefix), lane.history()),
                bounds))
        .reduce(Judgement::and)
        .orElseThrow();
  }
}
