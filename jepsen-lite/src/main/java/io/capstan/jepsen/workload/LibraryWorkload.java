package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.coordination.GuardChecker;
import io.capstan.jepsen.checker.linear.Bounds;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** A workload for the client libraries, whose clients are divided evenly among kinds of keys. */
record LibraryWorkload(String name, String description, List<Kind> kinds) implements Workload {
  enum Kind {
    LOCKS(LibraryRequests.LOCK),
    BANKS(TransactionRequests.BANK),
    COUNTERS(LibraryRequests.COUNTER),
    SESSIONS(LibraryRequests.SESSION);

    private final String prefix;

    Kind(String prefix) {
      this.prefix = prefix;
    }

    boolean has(String key) {
      return key.startsWith(prefix);
    }
  }

  private static final LibraryWorkload GUARDED =
      new LibraryWorkload(
          "guarded",
          "transactions that require a lock, whose holders stall beyond its TTL",
          List.of(Kind.LOCKS));

  static final List<Workload> ALL =
      List.of(
          GUARDED,
          new LibraryWorkload(
              "libraries",
              "guarded, transfers, increments and concurrent calls in a session, in one run",
              List.of(Kind.values())));

  @Override
  public boolean suits(Lane lane) {
    return lane.drivesLibrary();
  }

  /** The other kinds need a relay that understands the requests, and Java's are not HTTP/1. */
  @Override
  public LibraryWorkload on(Lane lane) {
    return lane.name().startsWith("java") ? GUARDED : this;
  }

  @Override
  public Requests requests(int client, List<String> nodes, RandomGenerator random) {
    int number = client / kinds.size();
    LibraryRequests requests = new LibraryRequests(number, nodes, random);
    return switch (kinds.get(client % kinds.size())) {
      case LOCKS -> requests::onLocks;
      case BANKS -> new TransactionRequests(number, /* bank= */ true, nodes, random);
      case COUNTERS -> requests::onCounters;
      case SESSIONS -> requests::onSessions;
    };
  }

  @Override
  public List<Request> lastReads(List<Request> sent, List<String> nodes) {
    return sent.stream()
        .map(Request::key)
        .distinct()
        .flatMap(key -> nodes.stream().flatMap(node -> lastRead(key, node)))
        .toList();
  }

  private static Stream<Request> lastRead(String key, String node) {
    if (Kind.SESSIONS.has(key)) {
      return Stream.empty();
    } else if (Kind.BANKS.has(key)) {
      return Stream.of(TransactionRequests.readAll(key, node));
    }
    return Stream.of(
        new Request(Kind.LOCKS.has(key) ? GuardChecker.READ : "read", key, null, node));
  }

  @Override
  public Judgement judge(LaneHistory lane, Bounds bounds) {
    return on(lane.lane()).kinds.stream()
        .map(kind -> judge(kind, lane, bounds))
        .reduce(Judgement::and)
        .orElseThrow();
  }

  private static Judgement judge(Kind kind, LaneHistory lane, Bounds bounds) {
    LaneHistory own = lane.subhistory(HistoryTransforms.filterKeys(kind::has, lane.history()));
    return switch (kind) {
      case LOCKS -> LibraryJudge.judgeLocks(own.history());
      case BANKS -> LibraryJudge.judgeBanks(own.history());
      case COUNTERS -> LibraryJudge.judgeCounters(own, bounds);
      case SESSIONS -> LibraryJudge.judgeSessions(own.history());
    };
  }
}
