package io.capstan.client.shell.admin;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.ConnectionFlags;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The connection and output options shared by all admin commands. */
public final class AdminFlags {
  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Option(names = "--json", description = "Prints JSON, one object per line.")
  private boolean json;

  public Optional<Duration> timeout() {
    return connection.timeout();
  }

  public Optional<String> node() {
    return connection.node();
  }

  /** See {@link ConnectionFlags#takeNodes}. */
  List<String> takeNodes() {
    return connection.takeNodes();
  }

  public boolean json() {
    return json;
  }

  /** Sends a request with a client of the selected cluster and blocks for the response. */
  public <T> T ask(Terminal terminal, Function<CapstanClient, CompletionStage<T>> request) {
    return connection.use(terminal, client -> request.apply(client).toCompletableFuture().join());
  }
}
