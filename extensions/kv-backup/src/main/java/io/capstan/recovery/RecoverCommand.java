package io.capstan.recovery;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Confirmation;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.client.shell.output.Recoveries;
import io.capstan.client.shell.output.Table;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.cluster.recovery.NodeRecovery;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.files.IdentityException;
import io.capstan.server.strong.raft.storage.LogEnd;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Migration;
import io.capstan.v1.Node;
import io.capstan.v1.Recovery;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv admin recover} command, which forms a new cluster from one surviving node. */
@Command(
    name = "recover",
    description = {
      "Forms a new cluster from one surviving node, when most nodes are permanently lost.",
      "",
      "Without --unsafe it only shows what the node has. Run it on each surviving node, and"
          + " continue",
      "with the one that has all shards and the highest TERM, then the highest LAST ENTRY. Stop"
          + " the",
      "nodes first, and copy their directories.",
      "",
      "Writes that only other nodes had are lost. The result is a new cluster with the old name:"
          + " it",
      "rejects the old cluster's sessions, and kv admin node list reports the recovery. Start",
      "the node as usual, then start new ones with --join and add them. Never start any other node"
          + " with",
      "its old directory."
    },
    footer = {
      "%nExamples:",
      "  kv admin recover /var/lib/capstan            show what this node has",
      "  kv admin recover /var/lib/capstan --unsafe   confirm, then recover from it"
    })
final class RecoverCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DIR", description = "The data directory of a stopped node.")
  private Path directory = Path.of("");

  @Option(names = "--unsafe", description = "Performs the recovery, although writes may be lost.")
  private boolean unsafe;

  @Option(names = "--yes", description = "Skips the confirmation.")
  private boolean confirmed;

  @Option(names = "--json", description = "Prints the table as JSON, one object per shard.")
  private boolean json;

  private final Terminal terminal;

  RecoverCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    try (NodeRecovery recovery =
        new NodeRecovery(FileOps.system(), directory, ProcessHandle.current().pid())) {
      return recover(recovery).code();
    } catch (IdentityException | StoreException e) {
      throw CommandFailed.usage(
          String.valueOf(e.getMessage()), "name the data directory of a node that is stopped");
    } catch (IOException e) {
      throw CommandFailed.usage(
          "the node cannot be recovered: " + FileErrors.reason(e), "try another node");
    }
  }

  private Exit recover(NodeRecovery recovery) throws IOException {
    ClusterState cluster = recovery.cluster();
    if (!cluster.formed()) {
      throw CommandFailed.usage(
          "node %s has never been in a cluster".formatted(recovery.identity().nodeId()),
          "try another node");
    }
    if (recovery.hasBegun() && !unsafe) {
      throw CommandFailed.usage(
          "a recovery of this node was interrupted",
          "to resume it, add --unsafe; or restore your copy of the directory");
    }
    if (recovery.hasBegun()) {
      terminal.say("resuming an interrupted recovery");
    } else {
      Recovery losses = recovery.losses(Clocks.system());
      show(cluster, recovery.logEnds());
      warn(losses);
      cluster.migrations().stream().findFirst().ifPresent(this::warn);
      if (!cluster.hasLatestFormat()) {
        terminal.warn(
            "a recovery also finishes the upgrade: earlier releases cannot open the result");
      }
      if (!unsafe) {
        terminal.say("nothing was changed; to recover from this node alone, add --unsafe");
        return Exit.OK;
      }
      String consequence =
          "writes that only %s had would be lost, including parts of transactions across shards"
              .formatted(String.join(", ", others(recovery)));
      if (!confirmed
          && !Confirmation.given(terminal, consequence, "Recover from this node alone?")) {
        terminal.say("nothing was changed");
        return Exit.REFUSED;
      }
    }
    List<Recovery> all = recovery.run(Clocks.system(), Randoms.system()).getRecoveriesList();
    Recovery latest = all.get(all.size() - 1);
    if (latest.getLostStrongSlicesCount() > 0) {
      terminal.warn(Recoveries.text(latest));
    }
    terminal
        .out()
        .println(
            "node %s is now a single-node cluster; start it, then add new nodes"
                .formatted(recovery.identity().nodeId()));
    return Exit.OK;
  }

  private static List<String> others(NodeRecovery recovery) {
    return recovery.cluster().nodes().stream()
        .map(Node::getId)
        .filter(id -> !id.equals(recovery.identity().nodeId()))
        .toList();
  }

  private void show(ClusterState cluster, Map<Integer, LogEnd> ends) {
    if (json) {
      cluster
          .shards()
          .forEach(
              shard ->
                  JsonWriter.print(
                      terminal.out(), fields -> write(shard, ends.get(shard.getId()), fields)));
      return;
    }
    var table = new Table("SHARD", "LAST ENTRY", "TERM", "WRITTEN");
    for (Shard shard : cluster.shards()) {
      LogEnd end = ends.get(shard.getId());
      if (end == null) {
        table.row(shard.getId(), "none", "-", "-");
      } else {
        table.row(
            shard.getId(),
            end.last().index(),
            end.last().term(),
            written(end).map(Instant::toString).orElse("-"));
      }
    }
    table.print(terminal.out());
  }

  private static void write(Shard shard, @Nullable LogEnd end, JsonWriter json) {
    json.field("shard", shard.getId()).field("replica", end != null);
    if (end != null) {
      json.field("last_entry", end.last().index())
          .field("term", end.last().term())
          .field("written", written(end).map(Instant::toString).orElse(""));
    }
  }

  /** Returns the time of the last entry with commands, if known. */
  private static Optional<Instant> written(LogEnd end) {
    return end.bytes().length == 0
        ? Optional.empty()
        : Optional.of(
            Instant.ofEpochMilli(EntryCodec.decode(ByteBuffer.wrap(end.bytes())).getTimeMillis()));
  }

  private void warn(Migration running) {
    terminal.warn(
        "slices %s were migrating from shard %d to shard %d: their rows would be lost unless this node has a complete copy in either, which only the recovery can determine"
            .formatted(
                SliceRanges.format(running.getSlices()), running.getSource(), running.getTarget()));
  }

  private void warn(Recovery losses) {
    if (losses.getLostShardsCount() > 0) {
      terminal.warn(
          "this node has no replica of shards %s: all their rows would be lost"
              .formatted(losses.getLostShardsList()));
    }
    if (losses.getLostSlices() > 0) {
      terminal.warn(
          "this node has no replica of %d slices of EVENTUAL keyspaces: their rows would be lost"
              .formatted(losses.getLostSlices()));
    }
  }
}
