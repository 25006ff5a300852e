package io.capstan.client.shell.admin.consumer;

import io.capstan.client.CapstanClient;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.ConnectionFlags;
import java.util.function.BiFunction;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of all {@code kv consumer} commands. */
final class StoreFlags {
  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Option(
      names = "--stored-in",
      paramLabel = "KEYSPACE",
      description = "The keyspace that stores the bookmarks; default: ${DEFAULT-VALUE}.")
  private String keyspace = ConsumerStore.DEFAULT_KEYSPACE;

  @Option(names = "--json", description = "Prints JSON, one object per line.")
  private boolean json;

  boolean json() {
    return json;
  }

  /** Returns the options that name this store in another command, each after a space. */
  String arguments() {
    return keyspace.equals(ConsumerStore.DEFAULT_KEYSPACE) ? "" : " --stored-in " + keyspace;
  }

  <T> T use(Terminal terminal, BiFunction<CapstanClient, ConsumerStore, T> work) {
    return connection.use(
        terminal, client -> work.apply(client, new ConsumerStore(client, keyspace)));
  }
}
