package io.capstan.jepsen.demo;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.nemesis.LinkAction;
import io.capstan.jepsen.network.Link;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The single requests that the demo sends before, during and after the partition. The tour stops
 * after an act with an unexpected result, because each act depends on the previous ones. Confined
 * to one thread.
 */
final class Tour implements AutoCloseable {
  private static final Duration SERVED = Duration.ofSeconds(10);

  /** The deadline for requests that are expected to fail, long enough to try each node once. */
  private static final Duration NOT_SERVED = Duration.ofSeconds(1);

  private static final Duration SERVICE_MAX = Duration.ofSeconds(20);
  private static final Duration EFFECT_MAX = Duration.ofSeconds(3);
  private static final Duration HEALING_MAX = Duration.ofSeconds(30);
  private static final Duration EQUALITY_MAX = Duration.ofSeconds(60);

  /** A separate row, because the isolated side's put may take effect after the partition. */
  private static final String MINORITY_ACCOUNT = "bob";

  private final DemoCluster cluster;
  private final Narrator narrator;
  private final boolean cutting;
  private final Ticker ticker = Ticker.system();
  private final String leader;
  private final LeaderChanges leaders;
  private final NavigableSet<String> others;
  private final Side minority;
  private final Side majority;
  private final Set<Link> links;
  private final LinkAction cut;
  private long cutNanos;

  /** Creates the tour. Unless {@code cutting} is true, no link is cut and the tour should fail. */
  Tour(DemoCluster cluster, Narrator narrator, boolean cutting) {
    this.cluster = cluster;
    this.narrator = narrator;
    this.cutting = cutting;
    this.leader = cluster.awaitLeader();
    this.leaders = new LeaderChanges(leader);
    this.others = cluster.othersThan(leader);
    this.minority = new Side(leader, others, MINORITY_ACCOUNT, cluster.clientBeside(leader));
    this.majority =
        new Side(
            others.first(),
            Set.of(leader),
            DemoRequest.STRONG_PUT.key(),
            cluster.clientBeside(others.first()));
    this.links = Link.around(leader, others);
    this.cut = cluster.cut(links);
  }

  void run() {
    together();
    if (!narrator.isContradicted()) {
      apart();
    }
    if (!narrator.isContradicted()) {
      healed();
    }
  }

  private void together() {
    narrator.note("");
    narrator.note(
        "  One request of each kind, with the region of its client and a summary of its receipt:");
    ask(majority, Stage.TOGETHER, DemoRequest.STRONG_PUT::equals);
    // This put goes second, so that its session sees the other put.
    ask(minority, Stage.TOGETHER, DemoRequest.STRONG_PUT::equals);
    ask(majority, Stage.TOGETHER, Tour::isForBothSides);
    narrator.explain(Stage.TOGETHER);
  }

  private void apart() {
    String region = "%s, with the leader %s,".formatted(Regions.of(leader), leader);
    narrator.begin(
        2,
        cutting
            ? "A partition isolates " + region + " from the other two regions"
            : "No link is cut, so " + region + " stays connected");
    if (cutting) {
      cut.inject();
    }
    cutNanos = ticker.nanos();
    CompletionStage<RequestObservation> successor =
        majority.ask(Stage.OTHERS, DemoRequest.STRONG_PUT, SERVICE_MAX);
    RequestObservation minorityPut =
        get(minority.ask(Stage.CUT_OFF, DemoRequest.STRONG_PUT, NOT_SERVED));
    narrator.saw(linksCut());
    narrator.saw(minorityPut);
    ask(minority, Stage.CUT_OFF, q -> isForBothSides(q) && q.isPut());
    narrator.saw(get(successor));
    var unused = get(successor).receipt().flatMap(leaders::after); // the next line reports it
    narrator.saw(ClusterObservation.successor(leader, get(successor)));
    ask(majority, Stage.OTHERS, Tour::isForBothSides);
    // The isolated side reads last, so that its gets follow the other side's acknowledged puts.
    ask(minority, Stage.CUT_OFF, q -> isGetOf(DemoKeyspace.ACCOUNTS, q));
    minority.carryTokenOf(majority);
    ask(minority, Stage.CUT_OFF, DemoRequest.STRONG_GET_CARRIED::equals);
    ask(minority, Stage.CUT_OFF, q -> isGetOf(DemoKeyspace.CARTS, q));
    differ(DemoRequest.STRONG_GET_EVENTUAL, DemoRequest.STRONG_GET_STRONG);
    differ(DemoRequest.GET_ONE, DemoRequest.GET_ONE);
    narrator.explain(Stage.CUT_OFF);
    narrator.explain(Stage.OTHERS);
  }

  private void healed() {
    narrator.begin(3, "The partition heals");
    long healNanos = ticker.nanos();
    if (cutting) {
      cut.end();
    }
    CompletionStage<RequestObservation> back =
        minority.ask(Stage.HEALED, DemoRequest.STRONG_GET_STRONG, SERVICE_MAX);
    narrator.saw(healing(healNanos));
    tell(get(back));
    RequestObservation minorityPut =
        narrator.summary().last(Stage.CUT_OFF, DemoRequest.STRONG_PUT).orElseThrow();
    narrator.saw(ClusterObservation.fate(minorityPut, get(minority.ownRow(SERVED))));
    boolean equal = becomes(EQUALITY_MAX, cluster.target()::isSettled);
    narrator.saw(ClusterObservation.equality(equal, since(healNanos)));
    ask(minority, Stage.HEALED, q -> !q.isPut() && q != DemoRequest.STRONG_GET_STRONG);
    ask(minority, Stage.HEALED, DemoRequest::isPut);
  }

  private void ask(Side side, Stage stage, Predicate<DemoRequest> chosen) {
    for (DemoRequest request : DemoRequest.values()) {
      if (chosen.test(request)) {
        Duration deadline = stage.serves(request) ? SERVED : NOT_SERVED;
        tell(get(side.ask(stage, request, deadline)));
      }
    }
  }

  private void tell(RequestObservation seen) {
    String preference = String.join(", then ", cluster.layout().regions());
    seen.receipt()
        .flatMap(leaders::after)
        .ifPresent(change ->
            narrator.note("  > " + change + " The preferred regions are " + preference + "."));
    narrator.saw(seen);
  }

  /** Returns true for the requests that each side makes after its STRONG put. */
  private static boolean isForBothSides(DemoRequest request) {
    return request != DemoRequest.STRONG_PUT && request != DemoRequest.STRONG_GET_CARRIED;
  }

  private static boolean isGetOf(DemoKeyspace keyspace, DemoRequest request) {
    return isForBothSides(request) && !request.isPut() && request.keyspace() == keyspace;
  }

  private void differ(DemoRequest minorityRequest, DemoRequest majorityRequest) {
    Summary summary = narrator.summary();
    narrator.saw(
        ClusterObservation.difference(
            summary.last(Stage.CUT_OFF, minorityRequest).orElseThrow(),
            summary.last(Stage.OTHERS, majorityRequest).orElseThrow()));
  }

  private ClusterObservation linksCut() {
    boolean unused = becomes(EFFECT_MAX, () -> cut.activeSince().isPresent());
    long last = cut.activeSince().orElse(cutNanos);
    return ClusterObservation.linksCut(
        links, missing(cut.takesEffect()), Duration.ofNanos(Math.max(0, last - cutNanos)));
  }

  private ClusterObservation healing(long healNanos) {
    boolean unused = becomes(HEALING_MAX, () -> cut.healedSince().isPresent());
    long last = cut.healedSince().orElse(ticker.nanos());
    return ClusterObservation.healing(
        links, missing(cut.heals()), Duration.ofNanos(Math.max(0, last - healNanos)));
  }

  private static Collection<Link> missing(Map<Link, OptionalLong> times) {
    return times.entrySet().stream()
        .filter(time -> time.getValue().isEmpty())
        .map(Map.Entry::getKey)
        .toList();
  }

  private static boolean becomes(Duration limit, BooleanSupplier condition) {
    try {
      var unused = Await.system().until(() -> "", limit, condition);
      return true;
    } catch (IllegalStateException never) {
      return false;
    }
  }

  private Duration since(long nanos) {
    return Duration.ofNanos(ticker.nanos() - nanos);
  }

  private static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  @Override
  public void close() {
    minority.close();
    majority.close();
  }
}
