package io.capstan.recovery;

import io.capstan.client.shell.Confirmation;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.admin.shard.MoveProgress;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.RecoverShardsRequest;
import io.capstan.v1.RecoveryReport;
import java.time.Duration;
import java.util.List;

/** The online form of {@code kv admin recover}, which a surviving node executes. */
record LostNodes(List<String> lost, AdminFlags flags, Terminal terminal) {
  private static final Duration TIMEOUT = Duration.ofHours(1);

  Exit plan() {
    new ReportOutput(request(true), terminal).printPlan(flags.json());
    terminal.say("nothing was changed; only the recovery can determine the transactions in doubt");
    return Exit.OK;
  }

  Exit recover(boolean confirmed) {
    if (!confirmed && !confirm()) {
      terminal.say("nothing was changed");
      return Exit.REFUSED;
    }
    RecoveryReport report = request(false);
    new ReportOutput(report, terminal).printResult(flags.json());
    terminal.say(
        "all shards are serving; restoring the replicas, which continues if you interrupt this command");
    GetClusterResponse cluster =
        new MoveProgress(flags, terminal).await(report.getEpoch()).toProto();
    int replicas = cluster.getShards(0).getReplicasCount();
    if (replicas < cluster.getReplication()) {
      terminal.warn(
          "the survivors hold only %d of %d replicas; start new nodes with --join, and run kv admin node add"
              .formatted(replicas, cluster.getReplication()));
    }
    return Exit.OK;
  }

  private boolean confirm() {
    RecoveryReport plan = request(true);
    if (!flags.json()) {
      new ReportOutput(plan, terminal).printPlan(false);
    }
    String consequence =
        "%s will never be able to return with their data, and acknowledged writes may be lost, including parts of transactions"
            .formatted(String.join(", ", lost));
    return Confirmation.given(terminal, consequence, "Recover?");
  }

  private RecoveryReport request(boolean planOnly) {
    var request = RecoverShardsRequest.newBuilder().addAllLost(lost).setPlanOnly(planOnly).build();
    return flags.ask(
        terminal,
        client ->
            NodeAnswers.statuses(client)
                .thenCompose(nodes ->
                    client
                        .admin()
                        .recoverShards(driver(nodes), request, flags.timeout().orElse(TIMEOUT))));
  }

  /** Chooses the first survivor, so that concurrent commands queue on one node. */
  private String driver(NodeAnswers<?> nodes) {
    return nodes.responses().keySet().stream()
        .filter(node -> !lost.contains(node))
        .findFirst()
        .orElse(nodes.view().answeredBy());
  }
}
