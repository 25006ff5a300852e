package io.capstan.client.shell.admin.consumer;

import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.shell.Terminal;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code kv consumer delete} command. Instances stop when they miss the record. */
@Command(
    name = "delete",
    description = "Deletes a consumer and its bookmark. Running instances stop.",
    footer = {"%nExamples:", "  kv consumer delete mailer -k orders --yes"})
final class ConsumerDeleteCommand implements Callable<Integer> {
  @Mixin private ConsumerChange change = new ConsumerChange();

  private final Terminal terminal;

  ConsumerDeleteCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    return change.run(terminal, "deleted", ConsumerStore::delete);
  }
}
