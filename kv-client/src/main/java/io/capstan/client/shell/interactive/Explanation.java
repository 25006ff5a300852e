package io.capstan.client.shell.interactive;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Locality;
import io.capstan.client.shell.CommandFailed;
import io.capstan.error.CapstanException;
import io.capstan.session.SessionToken;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A description of how a request would be served according to the client's cluster view: the key's
 * replicas, the node contacted first, and the required quorum. Single-use; not thread-safe.
 */
final class Explanation {
  private final ClusterView view;
  private final Set<String> unresponsive;
  private final List<String> lines = new ArrayList<>();

  private Explanation(ClusterView view, Set<String> unresponsive) {
    this.view = view;
    this.unresponsive = unresponsive;
  }

  /**
   * Returns the lines of the explanation. The session sets the minimum freshness of reads.
   *
   * @param unresponsive the IDs of the nodes to mark as not responding
   */
  static List<String> of(
      RequestDescription request,
      ClusterView view,
      SessionToken session,
      Set<String> unresponsive) {
    Keyspace keyspace =
        view.keyspace(request.keyspace()).orElseThrow(() -> unknown(request.keyspace()));
    CapstanException misspelling = new Locality(request.region()).misspelling(view);
    if (misspelling != null) {
      throw misspelling;
    }
    boolean eventual = keyspace.getMode() == Mode.MODE_EVENTUAL;
    Explanation explanation = new Explanation(view, unresponsive);
    explanation.line(
        "request",
        "%s in keyspace %s, which is %s; nothing is sent",
        request.verb(),
        keyspace.getName(),
        eventual ? "EVENTUAL" : "STRONG");
    if (eventual) {
      new EventualExplanation(explanation, request, keyspace, session).explain();
    } else {
      new StrongExplanation(explanation, request, keyspace, session).explain();
    }
    explanation.line("cluster", "as %s describes it, epoch %d", view.answeredBy(), view.epoch());
    return explanation.lines;
  }

  private static CommandFailed unknown(String keyspace) {
    return CommandFailed.usage("there is no keyspace '" + keyspace + "'", "see: keyspace list");
  }

  ClusterView view() {
    return view;
  }

  @SuppressWarnings("AnnotateFormatMethod") // Error Prone's annotations are not a dependency.
  void line(String heading, String format, Object... arguments) {
    String text = String.format(Locale.ROOT, format, arguments);
    lines.add(String.format(Locale.ROOT, "%-9s %s", heading, text));
  }

  /** Formats a node's ID and address. */
  String node(String id) {
    String mark = unresponsive.contains(id) ? ", not responding" : "";
    return id + view.node(id).map(node -> " (" + node.getAddress() + mark + ")").orElse("");
  }

  /** Joins the IDs as in {@code n1, n2 (not responding), n3}. */
  String nodes(List<String> ids) {
    return ids.stream()
        .map(id -> unresponsive.contains(id) ? id + " (not responding)" : id)
        .collect(Collectors.joining(", "));
  }

  /** Returns the nodes in a region, or none if its name is empty. */
  List<String> inRegion(String region, List<String> ids) {
    return ids.stream()
        .filter(id -> !region.isEmpty() && view.regionOf(id).equals(region))
        .toList();
  }

  /**
   * Explains the choice of a replica by distance, or returns false if there is at most one region.
   */
  boolean explainNearest(String region, List<String> replicas) {
    if (view.regions().size() < 2) {
      return false;
    }
    List<String> local = inRegion(region, replicas);
    if (local.isEmpty()) {
      line("asks", "a replica in the region that responds fastest");
    } else {
      line("asks", "%s, in region %s", anyOf(local.stream().map(this::node).toList()), region);
    }
    return true;
  }

  /** Joins the IDs as in {@code n1, n2 or n3}. */
  static String anyOf(List<String> ids) {
    int last = ids.size() - 1;
    return last < 1
        ? String.join("", ids)
        : String.join(", ", ids.subList(0, last)) + " or " + ids.get(last);
  }

  /** Returns the effective read level: the request's, else the keyspace default, else SESSION. */
  static Level level(RequestDescription request, Keyspace keyspace) {
    Level requested = request.level().kind().proto();
    Level effective =
        requested == Level.LEVEL_UNSPECIFIED ? keyspace.getOptions().getDefaultLevel() : requested;
    return effective == Level.LEVEL_UNSPECIFIED ? Level.LEVEL_SESSION : effective;
  }

  /** Returns the level's command-line name. */
  static String name(Level level) {
    return level.name().substring("LEVEL_".length()).toLowerCase(Locale.ROOT);
  }
}
