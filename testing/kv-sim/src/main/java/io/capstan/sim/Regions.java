package io.capstan.sim;

import io.capstan.client.shell.local.RegionLayout;
import io.capstan.v1.Quorum;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The three regions of a regional run, and the checker's own account of which quorums intersect.
 */
final class Regions {
  static final RegionLayout LAYOUT = RegionLayout.parse("eu=3,us=3,ap=3");

  private static final String GLOBAL = "global";
  private static final String EVERY = "every";
  private static final String UNKNOWN = "unknown";

  private static final Map<String, String> BY_ENDPOINT = new HashMap<>();

  static {
    LAYOUT
        .regions()
        .forEach(region -> endpointsIn(region).forEach(each -> BY_ENDPOINT.put(each, region)));
  }

  private Regions() {}

  /** Returns the network endpoint of a region's clients. */
  static String clientsIn(String region) {
    return "clients-" + region;
  }

  static Set<String> endpointsIn(String region) {
    Set<String> endpoints = new TreeSet<>(LAYOUT.nodesIn(region));
    endpoints.add(clientsIn(region));
    return endpoints;
  }

  /** Returns the one-way delay between two endpoints. The metadata log is near all of them. */
  static long delayNanos(String from, String to) {
    String source = BY_ENDPOINT.get(from);
    String target = BY_ENDPOINT.get(to);
    return source == null || target == null || source.equals(target)
        ? 0
        : LAYOUT.roundTrip(source, target).toNanos() / 2;
  }

  /** Names the majority that has a row which a response has reported as settled. */
  static String scope(Quorum quorum, String region) {
    return switch (quorum) {
      case QUORUM_LOCAL_MAJORITY -> region;
      case QUORUM_EACH_MAJORITY -> EVERY;
      case QUORUM_ONE -> region.isEmpty() ? GLOBAL : UNKNOWN;
      default -> GLOBAL;
    };
  }

  /** Returns true if a read of any session must find the settled rows of a {@link #scope}. */
  static boolean finds(Quorum quorum, String region, String scope) {
    return switch (quorum) {
      case QUORUM_ONE -> false;
      case QUORUM_EACH_MAJORITY, QUORUM_ALL -> true;
      default -> scope.equals(EVERY) || scope.equals(scope(quorum, region));
    };
  }
}
