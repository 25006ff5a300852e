package io.capstan.client.shell.admin.consumer;

import io.capstan.client.CapstanClient;
import io.capstan.client.consumer.ConsumerFeed;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Table;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.consumer.FailedChange;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.util.JsonWriter;
import io.capstan.watch.FeedBookmarks;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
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
  private record Status(
      ConsumerId id,
      String state,
      @Nullable Integer instances,
      @Nullable Long lagMillis,
      @Nullable String error,
      List<FailedChange> failing) {}

  @Mixin private StoreFlags flags = new StoreFlags();

  private final Terminal terminal;

  ConsumerListCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    List<Status> consumers = flags.use(terminal, ConsumerListCommand::list);
    if (flags.json()) {
      consumers.forEach(this::printJson);
    } else {
      printTable(consumers);
    }
    return Exit.OK.code();
  }

  private static List<Status> list(CapstanClient client, ConsumerStore store) {
    if (store.keyspace().equals(ConsumerStore.DEFAULT_KEYSPACE) && !store.exists()) {
      return List.of();
    }
    return store.list().stream().flatMap(id -> status(client, store, id).stream()).toList();
  }

  private static Optional<Status> status(CapstanClient client, ConsumerStore store, ConsumerId id) {
    Optional<ConsumerState> stored = Optional.empty();
    try {
      stored = store.read(id);
      return stored.map(state -> measure(client, store, state));
    } catch (CapstanException e) {
      return Optional.of(
          new Status(
              id,
              e.failure() == Failure.REVISION_COMPACTED ? "needs-reset" : "unknown",
              stored.map(state -> state.alive().size()).orElse(null),
              null,
              e.error().getMessage(),
              stored.map(ConsumerState::failing).orElse(List.of())));
    }
  }

  private static Status measure(CapstanClient client, ConsumerStore store, ConsumerState state) {
    Duration lag =
        new ConsumerFeed(client, store, state.id(), state.record()).lag(state.bookmark());
    String error =
        state.alive().stream()
            .map(state.errors()::get)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null);
    List<FailedChange> failing = state.failing();
    String working = FeedBookmarks.isScanning(state.bookmark()) ? "scanning" : "running";
    String active = error == null && failing.isEmpty() ? working : "failing";
    return new Status(
        state.id(),
        state.alive().isEmpty() ? "stopped" : active,
        state.alive().size(),
        lag.toMillis(),
        error,
        failing);
  }

  private void printJson(Status status) {
    JsonWriter.print(
        terminal.out(),
        json ->
            json.field("keyspace", status.id.keyspace())
                .field("consumer", status.id.name())
                .field("state", status.state)
                .optional("instances", status.instances)
                .optional("lag_millis", status.lagMillis)
                .optional("error", status.error == null ? firstError(status) : status.error)
                .objects(
                    "failures",
                    status.failing,
                    (fields, failed) ->
                        fields
                            .field("change", failed.id())
                            .bytes("key", failed.key())
                            .field("error", failed.error())));
  }

  private static @Nullable String firstError(Status status) {
    return status.failing.isEmpty() ? null : status.failing.get(0).error();
  }

  private void printTable(List<Status> consumers) {
    Table table = new Table("KEYSPACE", "CONSUMER", "STATE", "INSTANCES", "LAG");
    for (Status status : consumers) {
      table.row(
          status.id.keyspace(),
          status.id.name(),
          status.state,
          status.instances == null ? "-" : status.instances,
          status.lagMillis == null
              ? "-"
              : String.format(Locale.ROOT, "%.1f s", status.lagMillis / 1e3));
      if (status.error != null) {
        terminal.warn(status.id + ": " + Bytes.visible(status.error));
      }
    }
    table.print(terminal.out());
    consumers.forEach(status -> status.failing.forEach(failed -> print(status.id, failed)));
  }

  private void print(ConsumerId id, FailedChange failed) {
    terminal.out().println();
    terminal.out().println(id + " fails at " + ConsumerSkipCommand.describe(failed));
    terminal.out().println("  " + Bytes.visible(failed.error()));
    terminal.out().println("  to skip it: " + ConsumerSkipCommand.command(id, failed, flags));
  }
}
