package io.capstan.client.shell.local;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.ClusterSurvey;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.local.Finding.Grade;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Table;
import io.capstan.error.CapstanException;
import io.capstan.util.JsonWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv doctor} command, which lists a cluster's problems and their remedies. */
@Command(
    name = "doctor",
    description = {
      "Checks a cluster, and lists what is wrong, most urgent first, each with its remedy.",
      "",
      "For a local cluster, it also checks this machine's Java, disk, file limit and ports."
    },
    footer = {
      "%nExamples:",
      "  kv doctor                         before the first kv up, or when something does not work",
      "  kv doctor --server db1.example",
      "  kv doctor --json",
      "%nExits with 0 when nothing failed (warnings are allowed), with 5 otherwise."
    })
public final class DoctorCommand implements Callable<Integer> {
  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  private final Terminal terminal;

  public DoctorCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    List<Finding> findings = new ArrayList<>(connection.isRemote(terminal) ? remote() : local());
    findings.sort(Comparator.comparing(Finding::grade));
    report(findings);
    boolean failed = findings.stream().anyMatch(finding -> finding.grade() == Grade.FAIL);
    return (failed ? Exit.UNAVAILABLE : Exit.OK).code();
  }

  private List<Finding> remote() {
    try {
      return ClusterFindings.of(survey(terminal), Map.of());
    } catch (CompletionException e) {
      if (!CapstanException.from(e).failure().mayPass()) {
        throw e; // a refusal, such as of wrong credentials, says nothing about the cluster
      }
      return List.of(unanswered(e, "check the address and the network, or name another node"));
    }
  }

  private List<Finding> local() {
    ClusterDirectory directory =
        ClusterDirectory.choose(
            connection.withDefaults(terminal).directory().orElse(null), terminal);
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
    return findings;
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

  private List<Finding> serving(ClusterDirectory directory, LocalCluster cluster) {
    List<String> running = new ArrayList<>();
    Map<String, Finding> processes = new LinkedHashMap<>();
    for (LocalNode node : cluster.nodes()) {
      String id = node.id();
      Optional<ProcessHandle> process = NodeProcess.find(directory, node);
      if (process.isEmpty()) {
        processes.put(id, Finding.fail(id, "is not running", "kv up starts it"));
      } else {
        running.add(id);
        NodeProcess.hangs(process.get())
            .ifPresent(why -> processes.put(id, Finding.fail(id, why.what(), why.remedy())));
      }
    }
    return running.isEmpty()
        ? List.of(Finding.warn("cluster", "no node is running", "start it with kv up"))
        : diagnose(running, processes);
  }

  private List<Finding> diagnose(List<String> running, Map<String, Finding> processes) {
    List<Finding> found = new ArrayList<>();
    try {
      ClusterSurvey.Result survey = survey(withoutCredentials());
      running.stream()
          .filter(id -> !ClusterFindings.isMember(survey, id))
          .forEach(id -> found.add(Finding.fail(id, "has not joined the cluster", "see kv logs")));
      found.addAll(ClusterFindings.of(survey, processes));
    } catch (CompletionException e) {
      found.addAll(processes.values());
      found.add(unanswered(e, "see kv status and kv logs"));
    }
    return found;
  }

  /** Makes the client use the directory's own credentials, whatever the environment names. */
  private Terminal withoutCredentials() {
    Map<String, String> environment = new HashMap<>(terminal.environment());
    environment
        .keySet()
        .removeIf(name -> name.startsWith("KV_TOKEN") || name.startsWith("KV_TLS_"));
    return new Terminal(
        terminal.in(),
        terminal.out(),
        terminal.err(),
        terminal.interactive(),
        environment,
        terminal.shared(),
        terminal.suggestions());
  }

  private ClusterSurvey.Result survey(Terminal via) {
    Duration timeout =
        connection.withDefaults(terminal).timeout().orElse(NodeProbe.DEFAULT_TIMEOUT);
    return connection.use(via, client -> new ClusterSurvey(client, timeout).run());
  }

  private static Finding unanswered(CompletionException e, String advice) {
    CapstanException cause = CapstanException.from(e);
    return Finding.fail("cluster", "no node answers: " + cause.error().getMessage(), advice);
  }

  private void report(List<Finding> findings) {
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields -> fields.objects("findings", findings, (item, finding) -> finding.writeTo(item)));
      return;
    }
    var table = new Table("CHECK", "RESULT", "FOUND, AND WHAT TO DO");
    for (Finding finding : findings) {
      String grade = finding.grade().name().toLowerCase(Locale.ROOT);
      table.row(finding.check(), grade, Bytes.visible(finding.found()));
      if (!finding.advice().isEmpty()) {
        table.row("", "", "-> " + terminal.advice(Bytes.visible(finding.advice())));
      }
    }
    table.print(terminal.out());
  }
}
