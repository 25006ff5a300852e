package io.capstan.client.shell.data;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.TransactionContext;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import picocli.CommandLine.Mixin;

/** The options of the data commands that take their keyspace as an option. */
final class RequestFlags extends ClientFlags {
  @Mixin private KeyspaceFlag keyspace = new KeyspaceFlag();
  @Mixin private QuorumFlag quorum = new QuorumFlag();

  String keyspace() {
    return keyspace.keyspace();
  }

  /** Like {@link #withClient}, but runs {@code work} on the chosen keyspace. */
  int run(Terminal terminal, ToIntFunction<Keyspace> work) {
    return withClient(terminal, client -> work.applyAsInt(rows(client)));
  }

  /** Like {@link #run}, but commits {@code body} as a transaction, which has no receipts. */
  int transact(Terminal terminal, Consumer<TransactionContext> body) {
    if (receipt()) {
      terminal.warn("this command runs as a transaction, which has no receipt");
    }
    return withClient(
        terminal,
        client -> {
          client.transactions().with(rows(client).async().options()).run(body);
          return Exit.OK.code();
        });
  }

  private Keyspace rows(CapstanClient client) {
    return client.keyspace(keyspace()).with(options().withQuorum(quorum.quorum()));
  }
}
