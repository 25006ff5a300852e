package io.capstan.client.shell.admin.consumer;

import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.consumer.FailedChange;
import io.capstan.util.JsonWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv consumer skip} command. */
@Command(
    name = "skip",
    description =
        "Skips one change for which a consumer's handler fails. The consumer may be running or stopped.",
    footer = {
      "%nExamples:",
      "  kv consumer list",
      "  kv consumer skip mailer -k orders --change 1a2f60c3b7d04100-5be2c917 --yes"
    })
final class ConsumerSkipCommand implements Callable<Integer> {
  @Mixin private ConsumerChange consumer = new ConsumerChange();

  @Option(
      names = "--change",
      paramLabel = "ID",
      description =
          "The change, as kv consumer list shows it. It is required, so that repeating the command cannot skip another.")
  private @Nullable String change;

  private final Terminal terminal;

  ConsumerSkipCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Returns the command that skips a change. */
  static String command(ConsumerId id, FailedChange failed, StoreFlags flags) {
    return "kv consumer skip %s -k %s%s --change %s --yes"
        .formatted(id.name(), id.keyspace(), flags.arguments(), failed.id());
  }

  static String describe(FailedChange failed) {
    return "change %s of key %s".formatted(failed.id(), Bytes.visible(failed.key().toByteArray()));
  }

  @Override
  public Integer call() {
    ConsumerId id = consumer.id();
    FailedChange skipped = consumer.flags().use(terminal, (client, store) -> skip(store, id));
    if (consumer.flags().json()) {
      JsonWriter.print(
          terminal.out(),
          json ->
              json.field("skipped", skipped.id())
                  .field("keyspace", id.keyspace())
                  .field("consumer", id.name())
                  .bytes("key", skipped.key()));
    } else {
      terminal.out().println(id + " skipped " + describe(skipped));
    }
    return Exit.OK.code();
  }

  private FailedChange skip(ConsumerStore store, ConsumerId id) {
    Optional<ConsumerState> state = store.exists() ? store.read(id) : Optional.empty();
    List<FailedChange> failing = state.orElseThrow(consumer::absent).failing();
    if (failing.isEmpty()) {
      throw CommandFailed.refused(
          id + " has no failing change, so nothing was skipped",
          "see: kv consumer list. Instances that use the client of release 4 do not record their failures");
    }
    if (change == null) {
      FailedChange first = failing.get(0);
      throw CommandFailed.usage(
          "--change must name the change to skip; %s fails at %s".formatted(id, describe(first)),
          "to skip it, run: " + command(id, first, consumer.flags()));
    }
    consumer.requireConfirmed(id + " would never handle change " + change);
    return store.failures(id).skip(change).orElseThrow(() -> notFailing(id));
  }

  private CommandFailed notFailing(ConsumerId id) {
    return CommandFailed.refused(
        "%s does not fail at change %s, so nothing was skipped".formatted(id, change),
        "the change may already have been skipped or handled; see: kv consumer list");
  }
}
