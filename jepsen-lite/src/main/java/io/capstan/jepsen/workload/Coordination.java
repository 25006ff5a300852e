package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.coordination.LeaseChecker;
import io.capstan.jepsen.checker.coordination.LockChecker;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;

/**
 * The workloads for watches, locks and leases. Each client stays at one node. The operations are:
 *
 * <ul>
 *   <li>{@code publish} key value: writes a value.
 *   <li>{@code read-watched} key: waits until the client's watch reaches the key's latest write,
 *       and returns all values delivered so far as {@code [a b c]}. A watch that is ordered,
 *       complete and free of duplicates therefore behaves like a linearizable list.
 *   <li>{@code lock} key: acquires a lock and returns its fencing token. {@code unlock} key
 *       releases it.
 *   <li>{@code stall} key: idles for longer than the lease, like a paused process.
 *   <li>{@code read-holder} key: returns the holder's token, or null.
 *   <li>{@code grant} key value: creates a lease and a row attached to it. {@code revoke} key ends
 *       the lease.
 *   <li>{@code renew} key: renews the lease, or returns {@code false} if it has ended.
 *   <li>{@code read-leased} key: reads the leased row.
 * </ul>
 */
public final class Coordination implements Workload {
  /** The TTL of all leases, which is the shortest that etcd supports. */
  public static final Duration LEASE = Duration.ofSeconds(2);

  /** The prefix of all watched keys. */
  public static final String WATCHED = Kind.WATCH.prefix;

  private static final int LOCKS_PER_STALL = 60;
  private static final int LEASES_AT_ONCE = 2;
  private static final int REQUESTS_PER_LEASE = 8;

  private final String name;
  private final String description;
  private final List<Kind> kinds;
  private final boolean fenced;
  private final Shape shape;

  private enum Kind {
    WATCH("watch-", "read-watched"),
    LOCK("lock-", "read-holder"),
    LEASE("lease-", "read-leased");

    private final String prefix;
    private final String read;

    Kind(String prefix, String read) {
      this.prefix = prefix;
      this.read = read;
    }

    static Kind of(String key) {
      return key.startsWith(WATCH.prefix) ? WATCH : key.startsWith(LOCK.prefix) ? LOCK : LEASE;
    }
  }

  private Coordination(
      String name, String description, boolean fenced, Shape shape, Kind... kinds) {
    this.name = name;
    this.description = description;
    this.kinds = List.of(kinds);
    this.fenced = fenced;
    this.shape = shape;
  }

  static List<Workload> all(Shape shape) {
    return List.of(
        new Coordination("watch", "writes keys, and watches them", true, shape, Kind.WATCH),
        new Coordination(
            "lock",
            "takes locks with fencing tokens, and stalls occasionally",
            true,
            shape,
            Kind.LOCK),
        new Coordination(
            "lock-unfenced",
            "takes locks without fencing tokens, which is unsafe in any store",
            false,
            shape,
            Kind.LOCK),
        new Coordination(
            "lease",
            "grants, renews and revokes leases, and reads their rows",
            true,
            shape,
            Kind.LEASE),
        new Coordination(
            "coordination", "watch, lock and lease in one run", true, shape, Kind.values()));
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public String description() {
    return description;
  }

  @Override
  public boolean suits(Lane lane) {
    return lane.coordinates();
  }

  @Override
  public Requests requests(int client, List<String> nodes, RandomGenerator random) {
    return new ClientRequests(client, nodes.get(client % nodes.size()), random);
  }

  /** The request stream of one client. Not thread-safe. */
  private final class ClientRequests implements Requests {
    private final String node;
    private final Client watcher;
    private final Client locker;
    private final Queue<Request> planned = new ArrayDeque<>();
    private final Map<String, Integer> leases = new TreeMap<>();

    ClientRequests(int number, String node, RandomGenerator random) {
      this.node = node;
      this.watcher = new Client(number, shape, random);
      this.locker = new Client(number, shape, random);
    }

    @Override
    public Request next() {
      if (planned.isEmpty()) {
        switch (watcher.anyOf(kinds)) {
          case WATCH -> planWatch(Kind.WATCH.prefix + watcher.nextKey());
          case LOCK -> planLock(Kind.LOCK.prefix + locker.nextKey());
          case LEASE -> planLease();
        }
      }
      return planned.remove();
    }

    private void planWatch(String key) {
      planned.add(
          watcher.choosesRead()
              ? new Request(Kind.WATCH.read, key, null, node)
              : new Request("publish", key, watcher.nextValue(), node));
    }

    private void planLock(String key) {
      if (locker.choosesRead()) {
        plan(Kind.LOCK.read, key);
        return;
      }
      plan("lock", key);
      if (locker.onceIn(LOCKS_PER_STALL)) {
        plan("stall", key);
      }
      plan("unlock", key);
    }

    /** Plans a lease request. Each lease has its own key. Half are revoked, and the rest expire. */
    private void planLease() {
      if (leases.size() < LEASES_AT_ONCE) {
        String value = locker.nextValue();
        leases.put(Kind.LEASE.prefix + value, 0);
        planned.add(new Request("grant", Kind.LEASE.prefix + value, value, node));
        return;
      }
      String key = locker.anyOf(List.copyOf(leases.keySet()));
      if (leases.merge(key, 1, Integer::sum) < REQUESTS_PER_LEASE) {
        plan(locker.choosesRead() ? Kind.LEASE.read : "renew", key);
        return;
      }
      leases.remove(key);
      if (locker.onceIn(2)) {
        plan("revoke", key);
      }
      plan(Kind.LEASE.read, key);
    }

    private void plan(String verb, String key) {
      planned.add(new Request(verb, key, null, node));
    }
  }

  @Override
  public List<Request> lastReads(List<Request> sent, List<String> nodes) {
    return Composed.ofEachKey(sent, nodes, key -> OperationGenerator.read(Kind.of(key).read));
  }

  @Override
  public Judgement judge(LaneHistory lane, Bounds bounds) {
    Judgement watches =
        kinds.contains(Kind.WATCH)
            ? CollectionJudge.judgeLists(
                lane.subhistory(subhistory(lane.history(), Kind.WATCH)), bounds)
            : new Judgement(Map.of(), List.of(), Optional.empty());
    Map<Guarantee, Verdict> verdicts = new HashMap<>(watches.verdicts());
    BiConsumer<Guarantee, Verdict> add =
        (guarantee, verdict) ->
            verdicts.merge(guarantee, verdict, (one, other) -> Verdict.worst(List.of(one, other)));
    if (kinds.contains(Kind.LOCK)) {
      LockChecker locks = new LockChecker(subhistory(lane.history(), Kind.LOCK).operations());
      add.accept(Guarantee.MUTUAL_EXCLUSION, fenced ? locks.tokensRise() : locks.neverOverlap());
      add.accept(Guarantee.LEASE_TIME, locks.neverOverlapWithin(LEASE));
      add.accept(Guarantee.LEASE_TIME, locks.heldInTheOrderOfTokens(LEASE));
    }
    if (kinds.contains(Kind.LEASE)) {
      LeaseChecker leases =
          LeaseChecker.of(subhistory(lane.history(), Kind.LEASE).operations(), LEASE);
      add.accept(Guarantee.LEASE_TIME, leases.checkDurations());
      add.accept(Guarantee.NO_RESURRECTION, leases.stayEnded());
    }
    return new Judgement(verdicts, watches.findings(), watches.staleness());
  }

  /** Returns the events of one kind, with watch operations renamed to their list equivalents. */
  private static History subhistory(History history, Kind kind) {
    History subhistory = HistoryTransforms.filterKeys(key -> Kind.of(key) == kind, history);
    if (kind != Kind.WATCH) {
      return subhistory;
    }
    List<Event> events = subhistory.events().stream().map(Coordination::asListEvent).toList();
    return new History(events, subhistory.positions(), subhistory.clockSlackNanos());
  }

  private static Event asListEvent(Event event) {
    return new Event(
        event.type(),
        event.process(),
        event.nanos(),
        event.node(),
        event.level(),
        event.operation().equals("publish") ? "append" : "read",
        event.key(),
        event.value(),
        event.receipt());
  }
}
