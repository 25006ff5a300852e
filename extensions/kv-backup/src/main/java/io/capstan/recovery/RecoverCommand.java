package io.capstan.recovery;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Confirmation;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.client.shell.output.Recoveries;
import io.capstan.client.shell.output.Table;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import io.capstan.server.cluster.recovery.offline.NodeRecovery;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.metadata.ClusterState;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code kv admin recover} command, and its offline form. {@link LostNodes} has the online
 * form.
 */
@Command(
    name = "recover",
    description = {
      "Recovers from the permanent loss of a majority. Writes that only the lost nodes had are lost.",
      "",
      "With --lost, the running survivors recover each shard without a majority from its best replica, and then restore the replication factor. The other shards keep serving. The lost nodes' directories can never be used again. If the command is interrupted, repeat it.",
      "",
      "With DIR, one stopped node becomes a new cluster, without the shards that it lacks. Without --unsafe, this only shows what the node has. Copy the survivors' directories, and choose the one with all shards and the highest TERM, then the highest LAST ENTRY. Start it as usual, then add new nodes with --join. Never start any other node with its old directory."
    },
    footer = {
      "%nExamples:",
      "  kv admin recover --lost n4,n5 --plan         show what would be recovered",
      "  kv admin recover --lost n4,n5                confirm, then recover",
      "  kv admin recover /var/lib/capstan            show what this node has",
      "  kv admin recover /var/lib/capstan --unsafe   confirm, then recover from it"
    })
final class RecoverCommand implements Callable<Integer> {
  @Parameters(
      arity = "0..1",
      paramLabel = "DIR",
      description = "The data directory of a stopped node.")
  private @Nullable Path directory;

  @Option(
      names = "--lost",
      split = ",",
      paramLabel = "NODE",
      description = "All members that are permanently lost.")
  private List<String> lost = new ArrayList<>();

  @Option(names = "--plan", description = "Shows what would be recovered, and changes nothing.")
  private boolean plan;

  @Option(
      names = "--unsafe",
      description = "Performs the recovery from DIR, although writes may be lost.")
  private boolean unsafe;

  @Option(names = "--yes", description = "Skips the confirmation.")
  private boolean confirmed;

  @Mixin private AdminFlags flags = new AdminFlags();

  private final Terminal terminal;

  RecoverCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (lost.isEmpty() == (directory == null)) {
      throw CommandFailed.usage(
          "give either --lost or DIR", "for example: kv admin recover --lost n4,n5 --plan");
    }
    if (unsafe && (plan || directory == null)) {
      throw CommandFailed.usage(
          "--unsafe cannot be combined with --lost or --plan", "leave it out");
    }
    if (directory == null) {
      var nodes = new LostNodes(lost, flags, terminal);
      return (plan ? nodes.plan() : nodes.recover(confirmed)).code();
    }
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
    if (flags.json()) {
      cluster
          .shards()
          .forEach(shard ->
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
    if (losses.getLostShardsCount() + losses.getLostSlices() > 0) {
      terminal.warn(
          "to keep what other survivors have, start them all and use kv admin recover --lost instead");
    }
  }
}
