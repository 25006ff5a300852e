package io.capstan.etcd.json;

import io.capstan.server.frontend.etcd.NodeHealth;
import io.capstan.server.frontend.http.WebResponse;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * etcd's version and health endpoints. They report the node's own checks, so a probe needs no
 * credentials, causes no read and never creates the keyspace. Thread-safe.
 */
public final class Probes {
  private final String version;
  private final Supplier<NodeHealth> health;

  public Probes(String version, Supplier<NodeHealth> health) {
    this.version = version;
    this.health = health;
  }

  boolean isStopping() {
    return health.get().stopping();
  }

  /** Returns the page at a path, or empty if there is none. */
  Optional<WebResponse> get(String path, String query) {
    List<String> parameters = List.of(query.split("&", -1));
    return switch (path) {
      case "/version" -> Optional.of(version());
      case "/health" -> Optional.of(health(parameters));
      case "/livez" -> Optional.of(check("live", health.get().notLive()));
      case "/readyz" -> Optional.of(check("ready", health.get().notReady()));
      default -> Optional.empty();
    };
  }

  private WebResponse version() {
    String cluster = version.substring(0, version.lastIndexOf('.')) + ".0";
    return JsonResponses.of(200, JsonPrinter.object("etcdserver", version, "etcdcluster", cluster));
  }

  private WebResponse health(List<String> parameters) {
    NodeHealth node = health.get();
    Optional<String> problem = node.notLive();
    if (node.diskFull() && !parameters.contains("exclude=NOSPACE")) {
      problem = Optional.of("ALARM NOSPACE");
    } else if (!parameters.contains("serializable=true")) {
      problem = problem.or(node::notReady);
    }
    return JsonResponses.of(
        problem.isEmpty() ? 200 : 503,
        JsonPrinter.object(
            "health", String.valueOf(problem.isEmpty()), "reason", problem.orElse("")));
  }

  private static WebResponse check(String name, Optional<String> problem) {
    return problem
        .map(reason -> WebResponse.text(503, "[-]" + name + " failed: " + reason + "\n"))
        .orElseGet(() -> WebResponse.text(200, "ok\n"));
  }
}
