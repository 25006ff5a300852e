package io.capstan.client.shell.admin.node;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.output.OperationText;
import io.capstan.client.shell.output.Recoveries;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Duty;
import io.capstan.v1.Node;
import io.capstan.v1.Recovery;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code kv admin node list} command, which shows each member and its replica counts. */
@Command(
    name = "list",
    description = "Lists the members, their replicas and releases, and pending moves.",
    footer = {"%nExamples:", "  kv admin node list"})
final class NodeListCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  private final Terminal terminal;

  NodeListCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  /** A member, its placement according to the cluster view, and its self-reported state. */
  private record Member(Node node, long shards, long slices, boolean metadata, NodeReport report) {
    String duty() {
      boolean holds = metadata || shards + slices > 0;
      if (node.getDuty() == Duty.DUTY_LEAVES) {
        return holds ? "leaving" : "drained";
      }
      return holds || node.getDuty() == Duty.DUTY_HOLDS ? "holds data" : "spare";
    }
  }

  /** All members, the progress of replica moves, and past forced recoveries. */
  private record Members(List<Member> all, String moves, List<Recovery> recoveries) {}

  @Override
  public Integer call() {
    Members members = flags.ask(terminal, NodeListCommand::fetchMembers);
    members.recoveries().forEach(recovery -> terminal.warn(Recoveries.text(recovery)));
    if (flags.json()) {
      members.all().forEach(this::printJson);
      return Exit.OK.code();
    }
    boolean regions = members.all().stream().anyMatch(each -> !each.node().getRegion().isEmpty());
    var table =
        new Table(
            "NODE",
            "ADDRESS",
            regions ? "REGION/ZONE" : "ZONE",
            "WEIGHT",
            "SHARDS",
            "SLICES",
            "DUTY",
            "STATE");
    for (Member member : members.all()) {
      Node node = member.node();
      table.row(
          node.getId(),
          node.getAddress(),
          (regions ? orDash(node.getRegion()) + "/" : "") + orDash(node.getZone()),
          node.getWeight(),
          member.shards(),
          member.slices(),
          member.duty(),
          member.report().state());
    }
    table.print(terminal.out());
    printReleases(members.all());
    for (Member member : members.all()) {
      OperationText.lines(member.node().getId(), member.report().operations())
          .forEach(terminal.out()::println);
    }
    terminal.out().println(members.moves());
    return Exit.OK.code();
  }

  private static String orDash(String name) {
    return name.isEmpty() ? "-" : name;
  }

  /** Prints the nodes of each build. Further columns would shift those that scripts read. */
  private void printReleases(List<Member> members) {
    Map<String, List<String>> builds = new TreeMap<>();
    for (Member member : members) {
      String build =
          "release " + member.report().release() + ", commit " + member.report().commit();
      builds.computeIfAbsent(build, key -> new ArrayList<>()).add(member.node().getId());
    }
    builds.forEach((build, nodes) ->
        terminal
            .out()
            .println(build + ": " + (builds.size() == 1 ? "all nodes" : String.join(", ", nodes))));
  }

  private void printJson(Member member) {
    JsonWriter.print(
        terminal.out(),
        json ->
            json.field("node", member.node().getId())
                .field("address", member.node().getAddress())
                .fieldIf(!member.node().getRegion().isEmpty(), "region", member.node().getRegion())
                .field("zone", member.node().getZone())
                .field("weight", member.node().getWeight())
                .field("shards", member.shards())
                .field("slices", member.slices())
                .field("duty", member.duty())
                .field("state", member.report().state())
                .field("release", member.report().release())
                .field("commit", member.report().commit())
                .objects("operations", member.report().operations(), OperationText::write));
  }

  private static CompletionStage<Members> fetchMembers(CapstanClient client) {
    return client.cluster().thenCompose(view -> fetchMembers(client, view));
  }

  private static CompletionStage<Members> fetchMembers(CapstanClient client, ClusterView view) {
    Map<String, CompletableFuture<NodeReport>> reports = new TreeMap<>();
    for (Node node : view.nodes()) {
      reports.put(node.getId(), NodeReport.fetch(client.admin(), node.getId()));
    }
    return CompletableFuture.allOf(reports.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> {
          List<Member> members = new ArrayList<>();
          reports.forEach((id, report) -> members.add(member(view, id, report.join())));
          String moves =
              view.movesLeft().none() ? "no moves in progress" : view.movesLeft().toString();
          return new Members(members, moves, view.toProto().getRecoveriesList());
        });
  }

  private static Member member(ClusterView view, String id, NodeReport report) {
    return new Member(
        view.node(id).orElseThrow(),
        view.shards().stream().filter(shard -> shard.getReplicasList().contains(id)).count(),
        view.toProto().getSliceReplicasList().stream()
            .filter(slice -> slice.getReplicasList().contains(id))
            .count(),
        view.toProto().getMetadataGroup().getReplicasList().contains(id),
        report);
  }
}
