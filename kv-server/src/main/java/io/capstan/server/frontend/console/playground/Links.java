package io.capstan.server.frontend.console.playground;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.config.HostPort;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.logging.Audit;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fault injection for a demo cluster, delegated to an external controller that cuts links and
 * pauses nodes. Thread-safe.
 *
 * @param cutter the controller's address, or empty if fault injection is unavailable
 */
record Links(
    String self,
    Optional<HostPort> cutter,
    ConsoleProxy neighbours,
    Supplier<ClusterState> cluster,
    Access access) {
  private static final Set<String> FIELDS = Set.of("action", "node");

  private enum Action {
    /** Cuts all links between the node and the others, in both directions. */
    CUT,
    /** Restores all links. */
    HEAL,
    /** Suspends the node's process. */
    PAUSE,
    RESUME
  }

  /** Returns the cut links and the paused nodes. */
  CompletionStage<Reply> state() {
    return neighbours.links(require());
  }

  /** Injects or heals a fault and returns the links' state. Throws if invalid or not permitted. */
  CompletionStage<Reply> change(Caller caller, ByteString body) {
    HostPort address = require();
    TextFields fields = TextFields.parse(body, FIELDS);
    Action action = fields.choice("action", "", Action.HEAL);
    String node = fields.text("node");
    boolean isMember = cluster.get().node(node).isPresent();
    TextFields.require(
        action == Action.HEAL ? node.isEmpty() : isMember, "\"node\" cannot be \"" + node + "\"");
    TextFields.require(
        action != Action.PAUSE || !node.equals(self),
        "a paused node cannot resume itself; pause it from another node's console");
    String path = action.name().toLowerCase(Locale.ROOT) + (node.isEmpty() ? "" : "/" + node);
    Need need = Need.admin("links: " + path.replace('/', ' '));
    Audit.Action audited = access.begin(caller, need);
    return neighbours
        .change(address, "/" + path)
        .whenComplete((reply, failure) -> audited.ended(failure == null ? error(reply) : failure));
  }

  private static @Nullable CapstanException error(Reply reply) {
    return reply.status() == 200
        ? null
        : CapstanException.of(
            Failure.OUTCOME_UNKNOWN, "the link controller returned status " + reply.status());
  }

  private HostPort require() {
    return cutter.orElseThrow(() ->
        CapstanException.of(
            Failure.PERMISSION_DENIED,
            "the links of this cluster cannot be cut; start a demo cluster with kv demo"
                + " --console"));
  }
}
