package io.capstan.client.shell.admin.consumer;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Table;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.FailedChange;
import io.capstan.util.JsonWriter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code kv consumer list} command. */
@Command(
    name = "list",
    description =
        "Lists the consumers with their lag, which is the age of the oldest unhandled change, and the changes at which they fail.",
    footer = {
      "%nExamples:",
      "  kv consumer list",
      "  kv consumer list --stored-in shop-consumers --json"
    })
final class ConsumerListCommand implements Callable<Integer> {
  @Mixin private StoreFlags flags = new StoreFlags();

  private final Terminal terminal;

  ConsumerListCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    List<ConsumerStatus> consumers = flags.use(terminal, ConsumerStatus::list);
    if (flags.json()) {
      consumers.forEach(this::printJson);
    } else {
      printTable(consumers);
    }
    return Exit.OK.code();
  }

  private void printJson(ConsumerStatus status) {
    JsonWriter.print(
        terminal.out(),
        json ->
            json.field("keyspace", status.id().keyspace())
                .field("consumer", status.id().name())
                .field("state", status.state())
                .optional("instances", status.instances())
                .optional("lag_millis", status.lagMillis())
                .optional("error", status.error() == null ? firstError(status) : status.error())
                .objects(
                    "failures",
                    status.failing(),
                    (fields, failed) ->
                        fields
                            .field("change", failed.id())
                            .bytes("key", failed.key())
                            .field("error", failed.error())));
  }

  private static @Nullable String firstError(ConsumerStatus status) {
    return status.failing().isEmpty() ? null : status.failing().get(0).error();
  }

  private void printTable(List<ConsumerStatus> consumers) {
    Table table = new Table("KEYSPACE", "CONSUMER", "STATE", "INSTANCES", "LAG");
    for (ConsumerStatus status : consumers) {
      table.row(
          status.id().keyspace(),
          status.id().name(),
          status.state(),
          status.instances() == null ? "-" : status.instances(),
          status.lagMillis() == null
              ? "-"
              : String.format(Locale.ROOT, "%.1f s", status.lagMillis() / 1e3));
      if (status.error() != null) {
        terminal.warn(status.id() + ": " + Bytes.visible(status.error()));
      }
    }
    table.print(terminal.out());
    consumers.forEach(status -> status.failing().forEach(failed -> print(status.id(), failed)));
  }

  private void print(ConsumerId id, FailedChange failed) {
    terminal.out().println();
    terminal.out().println(id + " fails at " + ConsumerSkipCommand.describe(failed));
    terminal.out().println("  " + Bytes.visible(failed.error()));
    String skip = terminal.advice(ConsumerSkipCommand.command(id, failed, flags));
    terminal.out().println("  to skip it: " + skip);
  }
}
