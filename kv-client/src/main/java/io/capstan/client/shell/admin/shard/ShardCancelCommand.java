package io.capstan.client.shell.admin.shard;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.util.JsonWriter;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.Migration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv admin shard cancel} command. */
@Command(
    name = "cancel",
    description = {
      "Cancels the unfinished migrations of a split, merge or rebalance.",
      "",
      "The running migration rolls back unless its target already serves the slices. Finished",
      "migrations, pins and replica moves are not undone. Canceling turns the shard policy off."
    },
    footer = {"%nExamples:", "  kv admin shard cancel --plan", "  kv admin shard cancel"})
final class ShardCancelCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Option(names = "--plan", description = "Shows the migrations without canceling them.")
  private boolean planOnly;

  @Option(names = "--no-wait", description = "Returns without waiting for the rollback.")
  private boolean noWait;

  private final Terminal terminal;

  ShardCancelCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    var request = ChangeShardsRequest.newBuilder().setCancel(true).setPlanOnly(planOnly).build();
    ChangeShardsResponse canceled = ShardChangeCommand.send(flags, terminal, request);
    canceled.getMigrationsList().forEach(this::print);
    if (canceled.getMigrationsCount() == 0) {
      printText("no migrations in progress");
    } else if (!planOnly && !noWait) {
      new MoveProgress(flags, terminal).await(canceled.getEpoch());
      printText("done; kv admin shard list shows the result");
    }
    return Exit.OK.code();
  }

  private void print(Migration migration) {
    if (flags.json()) {
      JsonWriter.print(terminal.out(), json -> ShardText.write(json, migration));
    }
    String verb = planOnly ? "would cancel: " : "canceling: ";
    printText(
        (migration.getSwitched() ? "too late to cancel: " : verb) + ShardText.name(migration));
  }

  private void printText(String line) {
    if (!flags.json()) {
      terminal.out().println(line);
    }
  }
}
