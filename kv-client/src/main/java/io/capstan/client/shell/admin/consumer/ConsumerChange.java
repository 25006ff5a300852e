package io.capstan.client.shell.admin.consumer;

import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.KeyspaceFlag;
import io.capstan.consumer.ConsumerId;
import io.capstan.util.JsonWriter;
import java.util.function.BiPredicate;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options and steps of the commands that change one consumer. */
final class ConsumerChange {
  @Mixin private StoreFlags flags = new StoreFlags();

  @Mixin private KeyspaceFlag keyspace = new KeyspaceFlag();

  @Parameters(paramLabel = "CONSUMER", description = "The consumer's name.")
  private String name = "";

  @Option(names = "--yes", description = "Confirms the change.")
  private boolean confirmed;

  /** Runs a change, which returns false if there is no such consumer, and returns the exit code. */
  int run(Terminal terminal, String done, BiPredicate<ConsumerStore, ConsumerId> change) {
    ConsumerId id = id();
    requireConfirmed(id + " would lose its bookmark, and may skip or repeat changes");
    if (!flags.use(terminal, (client, store) -> store.exists() && change.test(store, id))) {
      throw absent();
    }
    if (flags.json()) {
      JsonWriter.print(
          terminal.out(), json -> json.field(done, name).field("keyspace", id.keyspace()));
    } else {
      terminal.out().println(done + " " + id);
    }
    return Exit.OK.code();
  }

  void requireConfirmed(String consequence) {
    if (!confirmed) {
      throw CommandFailed.usage(consequence, "to confirm it, add --yes");
    }
  }

  CommandFailed absent() {
    return CommandFailed.refused(
        "there is no " + id(), "check --keyspace and --stored-in; see: kv consumer list");
  }

  StoreFlags flags() {
    return flags;
  }

  ConsumerId id() {
    try {
      return new ConsumerId(keyspace.keyspace(), name);
    } catch (IllegalArgumentException e) {
      throw CommandFailed.usage(String.valueOf(e.getMessage()), "see: kv consumer list");
    }
  }
}
