package io.capstan.client.shell.local;

import static java.util.stream.Collectors.joining;

import io.capstan.client.shell.CommandFailed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The simulated regions of a cluster on one machine: the region of each node, and the round trips
 * between regions.
 *
 * <p>By default, eu and us are 70 ms apart, us and ap 140 ms, and eu and ap 180 ms. Regions with
 * other names take the unused ones of these three sites, and further regions are 200 ms from all.
 *
 * @param nodeRegions the regions of n1, n2 and so on; not empty
 * @param uniformRoundTrip the round trip between any two regions, if it replaces the defaults
 */
public record RegionLayout(List<String> nodeRegions, Optional<Duration> uniformRoundTrip) {
  private static final int REGIONS_MAX = 7;
  private static final Pattern ENTRY = Pattern.compile("([a-z0-9-]{1,32})(?:=([1-9][0-9]?))?");
  private static final List<String> SITES = List.of("eu", "us", "ap");
  private static final int[][] SITE_MILLIS = {{0, 70, 180}, {70, 0, 140}, {180, 140, 0}};
  private static final int ELSEWHERE_MILLIS = 200;

  public RegionLayout {
    nodeRegions = List.copyOf(nodeRegions);
    if (nodeRegions.stream().distinct().count() > REGIONS_MAX
        || nodeRegions.size() > LocalCluster.NODES_MAX) {
      throw new IllegalArgumentException(
          "at most %d regions and %d nodes can be simulated"
              .formatted(REGIONS_MAX, LocalCluster.NODES_MAX));
    }
  }

  /**
   * Parses {@code eu,us,ap}, with one node in each region, or {@code eu=3,us=3}.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static RegionLayout parse(String text) {
    List<String> nodeRegions = new ArrayList<>();
    for (String entry : text.split(",", -1)) {
      Matcher parts = ENTRY.matcher(entry.strip());
      if (!parts.matches()) {
        throw new IllegalArgumentException(
            "'%s' is not NAME or NAME=NODES, with up to 32 characters from a-z, 0-9 and -, and 1 to 99 nodes"
                .formatted(entry));
      }
      if (nodeRegions.contains(parts.group(1))) {
        throw new IllegalArgumentException("the region " + parts.group(1) + " is listed twice");
      }
      int count = parts.group(2) == null ? 1 : Integer.parseInt(parts.group(2));
      nodeRegions.addAll(Collections.nCopies(count, parts.group(1)));
    }
    return new RegionLayout(nodeRegions, Optional.empty());
  }

  /** Parses the value of {@code --regions}, or throws a usage error. */
  public static RegionLayout parseOption(String text) {
    try {
      return parse(text);
    } catch (IllegalArgumentException e) {
      throw CommandFailed.usage(
          "--regions: " + e.getMessage(), "write for example eu,us,ap or eu=3,us=3");
    }
  }

  /**
   * Orders founders so that the regions take turns. The first founders are the metadata voters,
   * which then span the regions from the start.
   */
  public static <T> List<T> interleave(List<T> nodes, Function<T, ?> regionOf) {
    List<?> regions = nodes.stream().map(regionOf).toList();
    return IntStream.range(0, nodes.size())
        .boxed()
        .sorted(
            Comparator.comparingInt(
                i -> Collections.frequency(regions.subList(0, i), regions.get(i))))
        .map(nodes::get)
        .toList();
  }

  /** Returns a copy with the same round trip between all regions. */
  public RegionLayout withRoundTrip(Duration roundTrip) {
    return new RegionLayout(nodeRegions, Optional.of(roundTrip));
  }

  /** Returns the regions in the order in which they were listed. */
  public List<String> regions() {
    return nodeRegions.stream().distinct().toList();
  }

  public int nodeCount() {
    return nodeRegions.size();
  }

  /** Returns the region of a node such as n4. Nodes beyond the layout go to each region in turn. */
  public String regionOf(String node) {
    int index = Integer.parseInt(node.substring(1)) - 1;
    return index < nodeCount()
        ? nodeRegions.get(index)
        : regions().get((index - nodeCount()) % regions().size());
  }

  /** Returns the ids of the layout's nodes in a region. */
  public List<String> nodesIn(String region) {
    return IntStream.range(0, nodeCount())
        .filter(index -> nodeRegions.get(index).equals(region))
        .mapToObj(index -> "n" + (index + 1))
        .toList();
  }

  /** Returns the round trip between two of the regions, which is zero within a region. */
  public Duration roundTrip(String one, String another) {
    if (one.equals(another)) {
      return Duration.ZERO;
    }
    int from = site(one);
    int to = site(another);
    return uniformRoundTrip.orElse(
        Duration.ofMillis(from < 0 || to < 0 ? ELSEWHERE_MILLIS : SITE_MILLIS[from][to]));
  }

  /** Returns the index of a region's site, or -1 if all sites are taken. */
  private int site(String region) {
    if (SITES.contains(region)) {
      return SITES.indexOf(region);
    }
    List<String> vacant = SITES.stream().filter(site -> !nodeRegions.contains(site)).toList();
    int rank = regions().stream().filter(name -> !SITES.contains(name)).toList().indexOf(region);
    return rank < vacant.size() ? SITES.indexOf(vacant.get(rank)) : -1;
  }

  /** Returns the regions and their node counts, in the syntax of {@link #parse}. */
  @Override
  public String toString() {
    return regions().stream().map(name -> name + "=" + nodesIn(name).size()).collect(joining(","));
  }
}
