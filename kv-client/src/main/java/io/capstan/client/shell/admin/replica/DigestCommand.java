package io.capstan.client.shell.admin.replica;

import io.capstan.client.Admin;
import io.capstan.client.CapstanClient;
import io.capstan.client.NodeDigest;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.output.OperationText;
import io.capstan.client.shell.output.ProgressLine;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.LongOperation;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code kv admin digest} command, which compares a shard's replicas at one log index. */
@Command(
    name = "digest",
    description = "Compares the contents of all replicas of each shard at the same log index.",
    footer = {
      "%nExamples:",
      "  kv admin digest",
      "  kv admin digest --json",
      "%nExits with 0 when they are equal, 3 when they differ, 5 when a node does not answer",
      "or has not hashed a replica that it should have, or a shard has no leader. It waits",
      "until no node has made progress for a minute, or for --timeout."
    })
public final class DigestCommand implements Callable<Integer> {
  private static final Duration WAIT_MAX = Duration.ofDays(7);
  private static final Poll POLL = new Poll(Ticker.system(), Duration.ofMillis(250));

  @Mixin private AdminFlags flags = new AdminFlags();

  private final Terminal terminal;

  public DigestCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    DigestComparison comparison =
        flags.ask(
            terminal,
            client -> {
              ClusterView view = client.cluster().toCompletableFuture().join();
              return digest(client, view.nodes()).thenApply(all -> DigestComparison.of(all, view));
            });
    if (flags.json()) {
      comparison.printJson(terminal.out());
    } else {
      comparison.printTable(terminal.out());
    }
    return exit(comparison).code();
  }

  private Exit exit(DigestComparison comparison) {
    if (!comparison.missing().isEmpty()) {
      String missing =
          String.join(", ", comparison.missing().stream().map(Object::toString).toList());
      terminal.say("kv: not compared: " + missing);
      terminal.say("    their nodes returned no digest for them; see: kv admin node list");
    }
    if (comparison.different()) {
      return Exit.REFUSED;
    }
    return comparison.equal() ? Exit.OK : Exit.UNAVAILABLE;
  }

  /** Collects the digests of all nodes, or fails with the names of those that do not respond. */
  private CompletionStage<List<NodeDigest>> digest(CapstanClient client, List<Node> nodes) {
    CompletionStage<List<String>> failedNodes = CompletableFuture.completedFuture(List.of());
    for (Node node : nodes) {
      failedNodes =
          failedNodes.thenCombine(
              client.admin().nodeStatus(node.getId()).handle((status, failure) -> failure == null),
              (names, answered) -> answered ? names : with(names, node.getId()));
    }
    List<String> names = failedNodes.toCompletableFuture().join();
    if (!names.isEmpty()) {
      throw CommandFailed.unavailable(
          "no digest: " + String.join(", ", names) + " did not answer",
          "all nodes must be up; see: kv admin node list");
    }
    return flags
        .timeout()
        .map(client.admin()::digest)
        .orElseGet(() -> whileHashing(client.admin(), nodes));
  }

  /** Runs a digest, and blocks for as long as any node makes progress. */
  private CompletionStage<List<NodeDigest>> whileHashing(Admin admin, List<Node> nodes) {
    CompletableFuture<List<NodeDigest>> digests = admin.digest(WAIT_MAX).toCompletableFuture();
    try (ProgressLine line = new ProgressLine(terminal)) {
      if (POLL.whileMoving(
          Admin.DIGEST_DEADLINE,
          WAIT_MAX,
          () -> showProgress(admin, nodes, line),
          digests::isDone)) {
        return digests;
      }
      throw CommandFailed.unavailable(
          "no digest: the nodes reported no progress for a minute",
          "a replica may be lagging; see: kv admin node list, or wait longer with --timeout");
    } finally {
      digests.cancel(false);
    }
  }

  /** Shows one running digest, and returns the bytes that all of them have read. */
  private static long showProgress(Admin admin, List<Node> nodes, ProgressLine line) {
    List<String> lines = new ArrayList<>();
    long bytes = 0;
    for (Node node : nodes) {
      GetNodeStatusResponse status =
          admin
              .nodeStatus(node.getId())
              .exceptionally(failure -> GetNodeStatusResponse.getDefaultInstance())
              .toCompletableFuture()
              .join();
      List<LongOperation> running =
          status.getOperationsList().stream()
              .filter(each -> each.getKind().equals("digest"))
              .toList();
      lines.addAll(OperationText.lines(node.getId(), running));
      bytes += running.stream().mapToLong(LongOperation::getDone).sum();
    }
    lines.stream().findFirst().ifPresent(line::show);
    return bytes;
  }

  private static List<String> with(List<String> names, String name) {
    return Stream.concat(names.stream(), Stream.of(name)).toList();
  }
}
