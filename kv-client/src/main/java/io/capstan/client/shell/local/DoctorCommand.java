package io.capstan.client.shell.local;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.local.Finding.Grade;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv doctor} command, which diagnoses a local cluster and suggests fixes. */
@Command(
    name = "doctor",
    description = "Checks the prerequisites of a local cluster, and suggests fixes.",
    footer = {
      "%nExamples:",
      "  kv doctor              before the first kv up, or when something does not work",
      "  kv doctor --json",
      "%nExits with 0 when nothing failed (warnings are allowed), with 5 otherwise."
    })
public final class DoctorCommand implements Callable<Integer> {
  @Mixin private DirectoryFlag flag = new DirectoryFlag();

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  private final Terminal terminal;

  public DoctorCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    ClusterDirectory directory = flag.choose(terminal);
    List<Finding> findings = new ArrayList<>();
    findings.add(MachineChecks.java());
    findings.add(MachineChecks.directory(directory.root()));
    findings.add(MachineChecks.diskSpace(directory.root()));
    findings.add(MachineChecks.openFiles());
    Optional<LocalCluster> cluster = directory.read();
    List<LocalNode> nodes =
        cluster.map(LocalCluster::nodes).orElse(LocalCluster.layOut(3, LocalNode.HOST, 7400));
    findings.addAll(ports(directory, nodes));
    cluster.ifPresent(existing -> findings.addAll(serving(directory, existing)));
    new RegionNetwork(directory).problem().ifPresent(findings::add);
    report(findings);
    boolean failed = findings.stream().anyMatch(finding -> finding.grade() == Grade.FAIL);
    return (failed ? Exit.UNAVAILABLE : Exit.OK).code();
  }

  /** Checks that the ports of all nodes that are not running are free. */
  private static List<Finding> ports(ClusterDirectory directory, List<LocalNode> nodes) {
    List<Finding> taken = new ArrayList<>();
    for (LocalNode node : nodes) {
      if (NodeProcess.find(directory, node).isPresent()) {
        continue;
      }
      for (LocalNode.Port port : node.ports()) {
        if (!Ports.isFree(node, port.number())) {
          taken.add(
              Finding.fail(
                  "ports",
                  Ports.describeTaken(node, port),
                  "stop that program, or use kv up --base-port 8400 with another --dir"));
        }
      }
    }
    return taken.isEmpty() ? List.of(Finding.ok("ports", "free or the cluster's own")) : taken;
  }

  private static List<Finding> serving(ClusterDirectory directory, LocalCluster cluster) {
    Map<LocalNode, ProcessHandle> running = new LinkedHashMap<>();
    for (LocalNode node : cluster.nodes()) {
      NodeProcess.find(directory, node).ifPresent(process -> running.put(node, process));
    }
    if (running.isEmpty()) {
      return List.of(Finding.warn("cluster", "no node is running", "start it with kv up"));
    }
    List<Finding> found = new ArrayList<>();
    found.add(readiness(directory, cluster));
    if (found.get(0).grade() == Grade.FAIL) {
      cluster.nodes().stream()
          .filter(node -> !running.containsKey(node))
          .forEach(node -> found.add(Finding.fail(node.id(), "is not running", "kv up starts it")));
      running.forEach(
          (node, process) ->
              NodeProcess.hangs(process)
                  .map(why -> Finding.fail(node.id(), why.what(), why.remedy()))
                  .ifPresent(found::add));
    }
    return found;
  }

  private static Finding readiness(ClusterDirectory directory, LocalCluster cluster) {
    try (var channels = directory.channels()) {
      var probe = new NodeProbe(channels, NodeProbe.DEFAULT_TIMEOUT);
      List<String> missing = new Readiness(probe).missing(cluster.nodes());
      List<String> full =
          cluster.nodes().stream()
              .filter(
                  node ->
                      probe
                          .status(node.address())
                          .get()
                          .filter(GetNodeStatusResponse::getWritesRefusedForDisk)
                          .isPresent())
              .map(LocalNode::id)
              .toList();
      if (missing.isEmpty() && !full.isEmpty()) {
        return Finding.fail(
            "cluster", "writes are refused: the disk is full on " + full, "free some space");
      }
      return missing.isEmpty()
          ? Finding.ok("cluster", "all " + cluster.nodes().size() + " nodes are ready")
          : Finding.fail("cluster", String.join("; ", missing), "see kv status and kv logs");
    }
  }

  private void report(List<Finding> findings) {
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields -> fields.objects("findings", findings, (item, finding) -> finding.writeTo(item)));
      return;
    }
    var table = new Table("CHECK", "RESULT", "FOUND", "WHAT TO DO");
    for (Finding finding : findings) {
      String grade = finding.grade().name().toLowerCase(Locale.ROOT);
      table.row(finding.check(), grade, finding.found(), finding.advice());
    }
    table.print(terminal.out());
  }
}
