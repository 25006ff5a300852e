package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Bytes;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Poll;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Compaction;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv admin compact} command, which reclaims disk space on request. */
@Command(
    name = "compact",
    description = {
      "Rewrites the row files to free the space of deleted and overwritten rows.",
      "",
      "Nodes reclaim most space automatically; this command also frees the rest. It compacts one",
      "node at a time, or only the one given with --node. The nodes keep serving. If the command",
      "is interrupted, the current node finishes its compaction."
    },
    footer = {
      "%nExamples:",
      "  kv admin compact",
      "  kv admin compact orders --node n2",
      "%nkv keyspace list --space shows the live and reclaimable bytes."
    })
public final class CompactCommand implements Callable<Integer> {
  private static final int POLLS_PER_LINE = 50;

  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(
      paramLabel = "KEYSPACE",
      arity = "0..1",
      description = "Only this keyspace. Default: everything, including dropped keyspaces.")
  private @Nullable String keyspace;

  private final Terminal terminal;

  public CompactCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    ClusterView view = flags.ask(terminal, CapstanClient::cluster);
    String name = keyspace == null ? "" : KeyspaceText.require(view, keyspace).getName();
    List<String> failed = new ArrayList<>();
    List<String> members = view.nodes().stream().map(Node::getId).toList();
    for (String id : flags.node().map(List::of).orElse(members)) {
      Compaction result = compact(id, name);
      print(id, result);
      if (!result.getFailure().isEmpty()) {
        failed.add(id);
      }
    }
    if (!failed.isEmpty()) {
      throw CommandFailed.unavailable(
          "not compacted: " + String.join(", ", failed),
          "fix the cause, then run the command again with --node");
    }
    return Exit.OK.code();
  }

  private Compaction compact(String id, String name) {
    Compaction state = flags.ask(terminal, client -> orFailed(client.admin().compact(id, name)));
    long started = state.getId();
    for (int polls = 0; state.getRunning(); polls++) {
      if (polls % POLLS_PER_LINE == 0) {
        terminal.say(id + ": " + progressText(state));
      }
      if (!Poll.system().pause()) {
        throw CommandFailed.unavailable(
            "interrupted", "the compaction continues on " + id + "; run the command again to wait");
      }
      state = flags.ask(terminal, client -> orFailed(progress(client, id, started)));
    }
    return state;
  }

  private static String progressText(Compaction state) {
    String total = ByteSizes.text(state.getBytesBefore());
    return state.getBytesDone() == 0
        ? "compacting " + total
        : "compacted %s of %s".formatted(ByteSizes.text(state.getBytesDone()), total);
  }

  private static CompletionStage<Compaction> progress(
      CapstanClient client, String id, long started) {
    return client
        .admin()
        .nodeStatus(id)
        .thenApply(status ->
            status.hasCompaction() && status.getCompaction().getId() == started
                ? status.getCompaction()
                : failed("the node restarted or began another compaction"));
  }

  /** Turns a failure that concerns only one node into a result, so that the others still run. */
  private static CompletionStage<Compaction> orFailed(CompletionStage<Compaction> call) {
    return call.exceptionallyCompose(thrown -> {
      CapstanException cause = CapstanException.from(thrown);
      if (cause.failure() == Failure.VERSION_UNSUPPORTED) {
        return CompletableFuture.completedFuture(
            failed(
                "the node runs an earlier release, which cannot compact on request; upgrade it"));
      }
      return cause.failure() == Failure.UNAVAILABLE
          ? CompletableFuture.completedFuture(failed(cause.error().getMessage()))
          : CompletableFuture.failedFuture(cause);
    });
  }

  private static Compaction failed(String reason) {
    return Compaction.newBuilder().setFailure(reason).build();
  }

  private void print(String id, Compaction result) {
    boolean isDone = result.getFailure().isEmpty();
    if (flags.json()) {
      JsonWriter.print(
          terminal.out(),
          json -> {
            json.field("node", id);
            if (isDone) {
              json.field("bytes_before", result.getBytesBefore())
                  .field("bytes_after", result.getBytesAfter());
            } else {
              json.field("failure", result.getFailure());
            }
          });
    } else if (isDone) {
      terminal
          .out()
          .printf(
              "%s: %s before, %s after%n",
              id, ByteSizes.text(result.getBytesBefore()), ByteSizes.text(result.getBytesAfter()));
    } else {
      terminal.warn(id + ": " + Bytes.visible(result.getFailure()));
    }
  }
}
