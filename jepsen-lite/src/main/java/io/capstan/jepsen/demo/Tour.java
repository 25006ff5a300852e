package io.capstan.jepsen.demo;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.nemesis.Link;
import io.capstan.jepsen.nemesis.LinkAction;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The first three acts of the demo: before, during and after the partition. The tour stops after an
 * act with an unexpected result, because each act depends on the previous ones. Confined to one
 * thread.
 */
final class Tour implements AutoCloseable {
  private static final Duration SERVED = Duration.ofSeconds(10);

  /** The deadline for requests that are expected to fail, long enough to try each node once. */
  private static final Duration NOT_SERVED = Duration.ofSeconds(1);

  private static final Duration SERVICE_MAX = Duration.ofSeconds(20);
  private static final Duration BITE_MAX = Duration.ofSeconds(3);
  private static final Duration HEALING_MAX = Duration.ofSeconds(30);
  private static final Duration EQUALITY_MAX = Duration.ofSeconds(60);

  private final DemoCluster cluster;
  private final Narrator telling;
  private final boolean cutting;
  private final Ticker ticker = Ticker.system();
  private final String leader;
  private final Set<String> others;
  private final Side here;
  private final Side there;
  private final Set<Link> links;
  private final LinkAction cut;
  private long cutNanos;

  /** Creates the tour. Unless {@code cutting} is true, no link is cut and the tour should fail. */
  Tour(DemoCluster cluster, Narrator telling, boolean cutting) {
    this.cluster = cluster;
    this.telling = telling;
    this.cutting = cutting;
    Await.system()
        .until(
            () -> "a leader is elected", SERVICE_MAX, () -> cluster.target().leader().isPresent());
    this.leader = cluster.target().leader().orElseThrow();
    this.others = cluster.nodes();
    others.remove(leader);
    this.here = cluster.side(leader, others, "unsure");
    this.there =
        cluster.side(others.iterator().next(), Set.of(leader), DemoRequest.STRONG_PUT.key());
    this.links = Link.around(leader, others);
    this.cut = cluster.cut(links);
  }

  void run() {
    together();
    if (!telling.isContradicted()) {
      apart();
    }
    if (!telling.isContradicted()) {
      healed();
    }
  }

  private void together() {
    telling.begin(1, "All nodes are connected; %s is the leader".formatted(leader));
    ask(there, Stage.TOGETHER, DemoRequest.STRONG_PUT::equals);
    // This put goes second, so that its session sees the other put.
    ask(here, Stage.TOGETHER, DemoRequest.STRONG_PUT::equals);
    ask(there, Stage.TOGETHER, Tour::isForBothSides);
    telling.explain(Stage.TOGETHER);
  }

  private void apart() {
    String sides = "%s | %s".formatted(leader, String.join(" ", others));
    String done =
        cutting
            ? "The leader is cut off from the others, in both directions: "
            : "No link is cut: ";
    telling.begin(2, done + sides);
    if (cutting) {
      cut.inject();
    }
    cutNanos = ticker.nanos();
    CompletionStage<RequestObservation> successor =
        there.ask(Stage.OTHERS, DemoRequest.STRONG_PUT, SERVICE_MAX);
    RequestObservation unsure = get(here.ask(Stage.CUT_OFF, DemoRequest.STRONG_PUT, NOT_SERVED));
    telling.saw(bite());
    telling.saw(unsure);
    ask(here, Stage.CUT_OFF, Tour::isForBothSides);
    telling.saw(get(successor));
    telling.saw(ClusterObservation.successor(leader, get(successor)));
    ask(there, Stage.OTHERS, Tour::isForBothSides);
    here.carryTokenOf(there);
    ask(here, Stage.CUT_OFF, DemoRequest.STRONG_GET_CARRIED::equals);
    differ(DemoRequest.STRONG_GET_EVENTUAL, DemoRequest.STRONG_GET_STRONG);
    differ(DemoRequest.GET_ONE, DemoRequest.GET_ONE);
    telling.explain(Stage.CUT_OFF);
    telling.explain(Stage.OTHERS);
  }

  private void healed() {
    telling.begin(3, "The partition heals");
    if (cutting) {
      cut.end();
    }
    long healNanos = ticker.nanos();
    CompletionStage<RequestObservation> back =
        here.ask(Stage.HEALED, DemoRequest.STRONG_GET_STRONG, SERVICE_MAX);
    telling.saw(healing(healNanos));
    telling.saw(get(back));
    RequestObservation told =
        telling.summary().last(Stage.CUT_OFF, DemoRequest.STRONG_PUT).orElseThrow();
    telling.saw(ClusterObservation.fate(told, get(here.ownRow(SERVED))));
    boolean equal = becomes(EQUALITY_MAX, cluster.target()::isSettled);
    telling.saw(ClusterObservation.equality(equal, since(healNanos)));
    ask(here, Stage.HEALED, q -> !q.isPut() && q != DemoRequest.STRONG_GET_STRONG);
    ask(here, Stage.HEALED, DemoRequest::isPut);
  }

  private void ask(Side side, Stage stage, Predicate<DemoRequest> chosen) {
    for (DemoRequest question : DemoRequest.values()) {
      if (chosen.test(question)) {
        Duration deadline = stage.serves(question) ? SERVED : NOT_SERVED;
        telling.saw(get(side.ask(stage, question, deadline)));
      }
    }
  }

  /** Returns true for the requests that each side makes after its STRONG put. */
  private static boolean isForBothSides(DemoRequest question) {
    return question != DemoRequest.STRONG_PUT && question != DemoRequest.STRONG_GET_CARRIED;
  }

  private void differ(DemoRequest hereAsked, DemoRequest thereAsked) {
    Summary summary = telling.summary();
    telling.saw(
        ClusterObservation.difference(
            summary.last(Stage.CUT_OFF, hereAsked).orElseThrow(),
            summary.last(Stage.OTHERS, thereAsked).orElseThrow()));
  }

  private ClusterObservation bite() {
    boolean unused = becomes(BITE_MAX, () -> cut.bitesSince().isPresent());
    long last = cut.bitesSince().orElse(cutNanos);
    return ClusterObservation.bite(
        links, missing(cut.bites()), Duration.ofNanos(Math.max(0, last - cutNanos)));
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
    here.close();
    there.close();
  }
}
