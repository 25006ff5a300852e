package io.capstan.client.shell.admin;

import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.KvCommand;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.keyspace.CompactCommand;
import io.capstan.client.shell.admin.keyspace.HotCommand;
import io.capstan.client.shell.admin.keyspace.UsageCommand;
import io.capstan.client.shell.admin.node.NodeCommand;
import io.capstan.client.shell.admin.node.ReplicationCommand;
import io.capstan.client.shell.admin.replica.DigestCommand;
import io.capstan.client.shell.admin.replica.RebuildCommand;
import io.capstan.client.shell.admin.shard.ClockCommand;
import io.capstan.client.shell.admin.shard.LeadersCommand;
import io.capstan.client.shell.admin.shard.ShardCommand;
import io.capstan.client.shell.admin.slow.SlowCommand;
import java.util.ServiceLoader;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The {@code kv admin} command group for inspecting and operating a cluster. */
@Command(
    name = "admin",
    description = "Inspects the cluster, changes its members and shards, and repairs it.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv admin compact       frees the disk space of deleted rows",
      "  kv admin digest        do all replicas hold the same rows?",
      "  kv admin hot           which keys get the most requests?",
      "  kv admin node drain n1 moves all replicas off n1",
      "  kv admin rebuild n2    copies n2's replicas of STRONG shards from other nodes",
      "  kv admin setting       do the nodes' settings differ?",
      "  kv admin shard list    how large and how busy is each STRONG shard?",
      "  kv admin slow          which requests were slow, and why?",
      "  kv admin usage files   which prefixes take up the keyspace?"
    })
public final class AdminCommand extends CommandGroup {
  private AdminCommand() {}

  /** Creates the command group, including the subcommands from service providers. */
  public static CommandLine create(Terminal terminal) {
    CommandLine admin =
        new CommandLine(new AdminCommand())
            .addSubcommand(new ClockCommand(terminal))
            .addSubcommand(new CompactCommand(terminal))
            .addSubcommand(new DigestCommand(terminal))
            .addSubcommand(new HotCommand(terminal))
            .addSubcommand(new LeadersCommand(terminal))
            .addSubcommand(NodeCommand.create(terminal))
            .addSubcommand(new RebuildCommand(terminal))
            .addSubcommand(new ReplicationCommand(terminal))
            .addSubcommand(new SettingCommand(terminal))
            .addSubcommand(ShardCommand.create(terminal))
            .addSubcommand(new SlowCommand(terminal))
            .addSubcommand(SnapshotCommand.create(terminal))
            .addSubcommand(new UpgradeCommand(terminal))
            .addSubcommand(new UsageCommand(terminal));
    ServiceLoader.load(KvCommand.class).stream()
        .map(ServiceLoader.Provider::get)
        .filter(command -> command.group().equals("admin"))
        .forEach(command -> admin.addSubcommand(command.name(), command.command(terminal)));
    return admin;
  }
}
