package io.capstan.jepsen.demo;

import io.capstan.jepsen.demo.Result.Verdict;
import io.capstan.jepsen.network.Link;
import io.capstan.util.JsonWriter;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * An observation about the cluster as a whole.
 *
 * @param what a short name for the kind of observation
 * @param facts the fields for JSON output: numbers, booleans and strings
 */
record ClusterObservation(
    int act, String what, String line, Optional<String> contradiction, Map<String, Object> facts)
    implements Observation {
  ClusterObservation {
    facts = new TreeMap<>(facts);
  }

  private static ClusterObservation of(
      int act, String what, String line, boolean expected, String instead, Map<String, ?> facts) {
    Optional<String> contradiction = expected ? Optional.empty() : Optional.of(instead);
    return new ClusterObservation(act, what, line, contradiction, new TreeMap<>(facts));
  }

  /**
   * Creates an observation of whether the links were cut.
   *
   * @param open the links on which canaries still arrive
   * @param took the time until the last canary arrived; meaningless if any link is open
   */
  static ClusterObservation linksCut(Collection<Link> links, Collection<Link> open, Duration took) {
    return of(
        2,
        "bite",
        open.isEmpty()
            ? "%s are cut: canaries stopped within %s".formatted(names(links), Text.of(took))
            : "canaries still arrive on " + names(open),
        open.isEmpty(),
        "the links %s should have been cut, but canaries still arrive on %s"
            .formatted(names(links), names(open)),
        Map.of("links", names(links), "open", names(open), "last_canary_millis", took.toMillis()));
  }

  static ClusterObservation healing(
      Collection<Link> links, Collection<Link> silent, Duration took) {
    return of(
        3,
        "healing",
        silent.isEmpty()
            ? "%s have healed: a canary arrived on each within %s"
                .formatted(names(links), Text.of(took))
            : "no canary arrives on " + names(silent),
        silent.isEmpty(),
        "the links %s should have healed within %s".formatted(names(silent), Text.of(took)),
        Map.of("links", names(links), "silent", names(silent), "millis", took.toMillis()));
  }

  private static String names(Collection<Link> links) {
    return links.stream().sorted().map(Link::toString).collect(Collectors.joining(", "));
  }

  /**
   * Creates an observation of which node serves STRONG puts after the partition.
   *
   * @param before the previous leader
   */
  static ClusterObservation successor(String before, RequestObservation put) {
    String by = put.receipt().map(receipt -> receipt.getServedBy()).orElse("nobody");
    long term = put.receipt().map(receipt -> receipt.getTerm()).orElse(0L);
    String after = Text.of(put.took());
    return of(
        2,
        "successor",
        put.isServed()
            ? "%s serves a put to accounts after %s, as leader of term %d (previous leader: %s)"
                .formatted(by, after, term, before)
            : "no node has served a put to accounts after " + after,
        put.isServed() && !by.equals(before),
        "a node other than %s should have become leader, but %s served the put to accounts"
            .formatted(before, by),
        Map.of("before", before, "leader", by, "term", term, "millis", put.took().toMillis()));
  }

  /** Creates an observation of how reads of one row differ between the two sides. */
  static ClusterObservation difference(RequestObservation minority, RequestObservation majority) {
    String both =
        "row %s of %s reads %s in %s and %s in %s"
            .formatted(
                minority.key(),
                minority.question().keyspace().id(),
                minority.shown(),
                minority.scene().region(),
                majority.shown(),
                majority.scene().region());
    boolean differ = !minority.shown().equals(majority.shown());
    return of(
        2,
        "difference",
        both,
        differ,
        "the two sides should have differed, but " + both,
        Map.of("row", minority.key(), "here", minority.shown(), "there", majority.shown()));
  }

  /**
   * Creates an observation of whether the STRONG put on the minority side took effect.
   *
   * @param put the put and the result that its client received
   * @param read a STRONG read of its row after the partition healed
   */
  static ClusterObservation fate(RequestObservation put, Result read) {
    String value = put.value().orElseThrow();
    Optional<String> found =
        read instanceof Result.Served served ? served.value() : Optional.of("(not served)");
    boolean happened = found.equals(Optional.of(value));
    boolean isExpectedValue =
        happened || found.equals(Optional.of(Stage.TOGETHER.value(DemoKeyspace.ACCOUNTS)));
    return of(
        3,
        "fate",
        "the put of %s=%s from %s, which ended as %s, was %s: the row is %s"
            .formatted(
                put.key(),
                value,
                put.scene().region(),
                put.verdict().word(),
                happened ? "applied" : "not applied",
                found.map(row -> "'" + row + "'").orElse("absent")),
        isExpectedValue && !(happened && put.verdict() == Verdict.REFUSED),
        "after the put of '%s', which ended as %s, the row should not be %s"
            .formatted(value, put.verdict().word(), found.orElse("missing")),
        Map.of("told", put.verdict().word(), "happened", happened));
  }

  static ClusterObservation equality(boolean equal, Duration took) {
    return of(
        3,
        "equality",
        "the replicas on all nodes are %s %s after the partition healed (digests compared)"
            .formatted(equal ? "equal" : "not equal", Text.of(took)),
        equal,
        "the replicas should have converged within " + Text.of(took),
        Map.of("equal", equal, "millis", took.toMillis()));
  }

  static ClusterObservation card(String verdict, String reason, String report) {
    return of(
        4,
        "report card",
        "the run is %s; its report: %s".formatted(verdict, report),
        verdict.equals("VALID"),
        "the run should have been VALID, but is %s: %s".formatted(verdict, reason),
        Map.of("verdict", verdict, "reason", reason, "report", report));
  }

  @Override
  public void writeTo(JsonWriter json) {
    json.field("saw", what);
    facts.forEach(json::scalar);
  }
}
