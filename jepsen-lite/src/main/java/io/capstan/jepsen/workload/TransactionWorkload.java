package io.capstan.jepsen.workload;

import io.capstan.client.retry.Requests;
import io.capstan.jepsen.checker.linear.Bounds;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** A workload of {@link TransactionRequests} on banks, lists or both. */
record TransactionWorkload(String name, String description, boolean banks, boolean lists)
    implements Workload {
  static final List<Workload> ALL =
      List.of(
          new TransactionWorkload(
              "bank",
              "transfers between accounts in several shards, and reads of all balances",
              true,
              false),
          new TransactionWorkload(
              "list-append",
              "transactions on lists in several shards, mixed with plain requests",
              false,
              true),
          new TransactionWorkload(
              "transactions",
              "bank and list-append in one run, each on half of the clients",
              true,
              true));

  @Override
  public boolean suits(Lane lane) {
    return lane.supportsTransactions();
  }

  @Override
  public Requests requests(int client, List<String> nodes, RandomGenerator random) {
    return banks && lists
        ? new TransactionRequests(client / 2, client % 2 == 1, nodes, random)
        : new TransactionRequests(client, banks, nodes, random);
  }

  @Override
  public List<Request> lastReads(List<Request> sent, List<String> nodes) {
    return sent.stream()
        .map(Request::key)
        .distinct()
        .flatMap(group -> nodes.stream().map(node -> TransactionRequests.readAll(group, node)))
        .toList();
  }

  @Override
  public Judgement judge(LaneHistory lane, Bounds bounds) {
    Judgement all = new Judgement(Map.of(), List.of(), Optional.empty());
    if (lists) {
      all =
          all.and(
              TransactionJudge.judgeLists(
                  HistoryTransforms.filterKeys(
                      key -> !TransactionRequests.isBank(key), lane.history()),
                  bounds));
    }
    if (banks) {
      all =
          all.and(
              TransactionJudge.judgeBanks(
                  HistoryTransforms.filterKeys(TransactionRequests::isBank, lane.history())));
    }
    return all;
  }
}
