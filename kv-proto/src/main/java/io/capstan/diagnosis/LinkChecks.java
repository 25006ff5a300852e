package io.capstan.diagnosis;

import static io.capstan.diagnosis.Problem.Severity.CRITICAL;
import static io.capstan.diagnosis.Problem.Severity.WARNING;

import io.capstan.ring.RegionPair;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ResourceSample;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/** The checks of the network between the nodes that respond. */
final class LinkChecks {
  private static final long SLOW_MICROS = 10_000;
  private static final long SLOW_BETWEEN_REGIONS_MICROS = 400_000;
  private static final long REGION_LAG_MILLIS = 60_000;
  private static final String FIREWALLS =
      "Check the firewalls and routes between them, and the nodes' advertise setting.";

  /** The links from each node of one side to each node of the other. */
  private record Sides(List<String> from, List<String> to) {}

  private final Examination exam;
  private final Set<List<String>> cutRegions = new HashSet<>();

  private LinkChecks(Examination exam) {
    this.exam = exam;
  }

  static void run(Examination exam) {
    var checks = new LinkChecks(exam);
    RegionPair.of(exam.statuses.values()).forEach(checks::region);
    checks.partitions();
    checks.slowLinks();
  }

  private void region(RegionPair pair) {
    long lag = Math.max(pair.strongLagMillis(), pair.eventualLagMillis());
    if (!pair.reachable()) {
      cutRegions.add(List.of(pair.from(), pair.to()));
      exam.add(
          CRITICAL,
          "network",
          "Region %s cannot reach region %s.".formatted(pair.from(), pair.to()),
          "Check the network between them. Local quorums keep serving meanwhile.");
    } else if (lag > REGION_LAG_MILLIS) {
      exam.add(
          WARNING,
          "network",
          "Writes from region %s reach region %s %s late."
              .formatted(pair.from(), pair.to(), Words.millis(lag)),
          "Look for a node that is down or full, or for a saturated link.");
    }
  }

  private void partitions() {
    for (Sides sides : sides((a, b) -> isCut(a, b) && isCut(b, a))) {
      String text = "The network is cut between %s and %s.";
      exam.add(CRITICAL, "network", describe(text, sides), FIREWALLS);
    }
    for (Sides sides : sides((a, b) -> isCut(a, b) && !isCut(b, a))) {
      // An earlier release does not report the reverse direction.
      boolean isOneWay =
          sides.to().stream().map(exam::status).allMatch(Examination::hasDiagnostics);
      String text = "%s cannot reach %s" + (isOneWay ? ", although the reverse works." : ".");
      exam.add(CRITICAL, "network", describe(text, sides), FIREWALLS);
    }
  }

  private boolean isCut(String from, String to) {
    GetNodeStatusResponse status = exam.status(from);
    return (status.getUnreachableList().contains(to) || status.containsSilentMillis(to))
        && !cutRegions.contains(List.of(status.getRegion(), exam.status(to).getRegion()));
  }

  private void slowLinks() {
    for (Sides sides : sides(this::isSlow)) {
      long least =
          sides.from().stream()
              .flatMap(a -> sides.to().stream().map(b -> roundTripMicros(a, b)))
              .reduce(Long.MAX_VALUE, Math::min);
      exam.add(
          WARNING,
          "network",
          describe("The network is slow between %s and %s: ", sides)
              + "a round trip takes at least %s.".formatted(Words.micros(least)),
          "Look for delay or congestion on these links, and for saturated CPUs at their ends.");
    }
  }

  private boolean isSlow(String a, String b) {
    boolean isLocal = exam.status(a).getRegion().equals(exam.status(b).getRegion());
    return roundTripMicros(a, b) >= (isLocal ? SLOW_MICROS : SLOW_BETWEEN_REGIONS_MICROS);
  }

  /**
   * Returns the shorter of the two ends' measurements, or 0 if one is missing: a node that warms up
   * answers slowly. An earlier release measures nothing, so the other end alone counts.
   */
  private long roundTripMicros(String a, String b) {
    return Stream.of(List.of(a, b), List.of(b, a))
        .filter(link -> Examination.hasDiagnostics(exam.status(link.get(0))))
        .mapToLong(link -> measured(link.get(0), link.get(1)))
        .min()
        .orElse(0);
  }

  private long measured(String from, String to) {
    List<ResourceSample> samples = Examination.recentSamples(exam.status(from));
    return samples.size() < Examination.SUSTAINED
        ? 0
        : samples.get(samples.size() - 1).getRoundTripMicrosOrDefault(to, 0);
  }

  /** Covers the matching links with few pairs of sides. A link covers its reverse too. */
  private List<Sides> sides(BiPredicate<String, String> matches) {
    List<String> nodes = exam.statuses.keySet().stream().filter(exam::isWarm).toList();
    Set<Set<String>> covered = new HashSet<>();
    BiPredicate<String, String> isOpen =
        (a, b) -> !a.equals(b) && matches.test(a, b) && !covered.contains(Set.of(a, b));
    List<Sides> found = new ArrayList<>();
    while (true) {
      List<String> to =
          nodes.stream()
              .map(a -> nodes.stream().filter(b -> isOpen.test(a, b)).toList())
              .max(Comparator.comparingInt(List::size))
              .orElse(List.of());
      if (to.isEmpty()) {
        return found;
      }
      List<String> from =
          nodes.stream().filter(a -> to.stream().allMatch(b -> isOpen.test(a, b))).toList();
      from.forEach(a -> to.forEach(b -> covered.add(Set.of(a, b))));
      found.add(new Sides(from, to));
    }
  }

  private static String describe(String pattern, Sides sides) {
    return pattern.formatted(Examination.nodes(sides.from()), Examination.nodes(sides.to()));
  }
}
