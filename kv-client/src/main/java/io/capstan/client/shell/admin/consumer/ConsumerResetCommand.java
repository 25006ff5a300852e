package io.capstan.client.shell.admin.consumer;

import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.consumer.StartPosition;
import io.capstan.client.shell.Terminal;
import io.capstan.consumer.ConsumerId;
import io.capstan.v1.ConsumerRecord;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv consumer reset} command. */
@Command(
    name = "reset",
    description = "Moves a consumer's bookmark. Running instances continue from there.",
    footer = {"%nExamples:", "  kv consumer reset search-index -k orders --to scan --yes"})
final class ConsumerResetCommand implements Callable<Integer> {
  @Mixin private ConsumerChange change = new ConsumerChange();

  @Option(
      names = "--to",
      required = true,
      paramLabel = "START",
      description =
          "now, oldest (the oldest retained change) or scan (the existing rows, then their changes).")
  private StartPosition start = StartPosition.NOW;

  private final Terminal terminal;

  ConsumerResetCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    return change.run(terminal, "reset", this::reset);
  }

  private boolean reset(ConsumerStore store, ConsumerId id) {
    Optional<ConsumerRecord> record = store.record(id);
    record.ifPresent(found -> store.reset(id, found.getKeys(), start));
    if (start == StartPosition.OLDEST
        && store.read(id).filter(state -> state.alive().isEmpty()).isPresent()) {
      terminal.warn(
          "no instance is running. If the feed trims its oldest change before one starts, the consumer needs another reset. To gain time, raise --feed and --feed-bytes with: kv keyspace alter "
              + id.keyspace());
    }
    return record.isPresent();
  }
}
