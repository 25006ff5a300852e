package io.capstan.client.shell.admin.shard;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.protocol.Feature;
import io.capstan.util.JsonWriter;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ShardPolicyState;
import io.capstan.v1.ShardPolicyState.Activation;
import io.capstan.v1.ShardPolicyState.EarlierClients;
import java.util.Comparator;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv admin shard policy} command. */
@Command(
    name = "policy",
    description = {
      "Shows why shards are or are not changing automatically, or turns that on or off.",
      "",
      "The policy is on in new clusters. A manual split, merge, shard count or cancellation turns",
      "it off. Clients of releases 1 and 2 suspend it, because a split ends their backups."
    },
    footer = {
      "%nExamples:",
      "  kv admin shard policy",
      "  kv admin shard policy off",
      "  kv admin shard policy on --earlier-clients none"
    })
final class ShardPolicyCommand implements Callable<Integer> {
  enum Switch {
    on,
    off
  }

  enum Clients {
    none,
    ignored
  }

  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(
      arity = "0..1",
      paramLabel = "on|off",
      description = "Turns the policy on or off. A running change continues.")
  private @Nullable Switch wanted;

  @Option(
      names = "--earlier-clients",
      paramLabel = "none|ignored",
      description =
          "With none, declares that no client of release 1 or 2 is left; if one"
              + " connects, it suspends the policy again. With ignored, the policy acts"
              + " despite such clients.")
  private @Nullable Clients clients;

  private final Terminal terminal;

  ShardPolicyCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (wanted == Switch.on || clients != null) {
      terminal.warn(
          "after the first automatic split, nodes permanently refuse release 2's kv backup create; upgrade the kv of all backup jobs");
    }
    if (wanted != null || clients != null) {
      var unused = ShardChangeCommand.send(flags, terminal, request());
    }
    ClusterView view = flags.ask(terminal, client -> client.admin().latestCluster());
    print(view.toProto().getShardPolicy(), status(view));
    return Exit.OK.code();
  }

  private ChangeShardsRequest request() {
    ShardPolicyState.Builder policy = ShardPolicyState.newBuilder();
    if (wanted != null) {
      policy.setActivation(
          wanted == Switch.on ? Activation.ACTIVATION_ON : Activation.ACTIVATION_OFF);
    }
    if (clients != null) {
      policy.setEarlierClients(
          clients == Clients.none
              ? EarlierClients.EARLIER_CLIENTS_NONE
              : EarlierClients.EARLIER_CLIENTS_IGNORED);
    }
    return ChangeShardsRequest.newBuilder().setPolicy(policy).build();
  }

  private String status(ClusterView view) {
    return flags.ask(terminal, NodeAnswers::statuses).responses().values().stream()
        .filter(node -> !node.getShardPolicyStatus().isEmpty())
        .max(Comparator.comparingLong(node -> node.getMetadata().getTerm()))
        .map(GetNodeStatusResponse::getShardPolicyStatus)
        .orElse(
            !Feature.RESHARDING.isIn(view.toProto())
                ? "the upgrade is not finished; see: kv admin upgrade"
                : "unknown, because the leader of the metadata group did not respond");
  }

  private void print(ShardPolicyState policy, String status) {
    String activation = isOn(policy) ? "on" : "off";
    String earlier = name(policy.getEarlierClients());
    if (flags.json()) {
      JsonWriter.print(
          terminal.out(),
          json ->
              json.field("policy", activation)
                  .field("earlier_clients", earlier)
                  .field("status", status));
    } else {
      terminal.out().println("policy:           " + activation);
      terminal.out().println("earlier clients:  " + earlier);
      terminal.out().println("status:           " + status);
    }
  }

  private static String name(EarlierClients clients) {
    return switch (clients) {
      case EARLIER_CLIENTS_NONE -> "none";
      case EARLIER_CLIENTS_SEEN -> "seen";
      case EARLIER_CLIENTS_IGNORED -> "ignored";
      case EARLIER_CLIENTS_UNSPECIFIED, UNRECOGNIZED -> "assumed";
    };
  }

  static boolean isOn(ShardPolicyState policy) {
    return policy.getActivation() == Activation.ACTIVATION_ON;
  }
}
