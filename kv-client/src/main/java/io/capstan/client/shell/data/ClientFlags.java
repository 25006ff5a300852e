package io.capstan.client.shell.data;

import io.capstan.client.CapstanClient;
import io.capstan.client.RequestOptions;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.error.CapstanException;
import io.capstan.session.SessionToken;
import java.io.IOException;
import java.util.Optional;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The connection, session and read options shared by all data commands. */
public class ClientFlags {
  /** The {@code --session} value that disables session tracking. */
  public static final String NO_SESSION = "none";

  @Mixin private ConnectionFlags connection = new ConnectionFlags();
  @Mixin private LevelFlag level = new LevelFlag();

  @Option(names = "--receipt", description = "Shows how the request was served.")
  private boolean receipt;

  @Option(names = "--json", description = "Prints JSON, one object per line.")
  private boolean json;

  @Option(
      names = "--session",
      paramLabel = "none|FILE",
      description =
          "The file that stores the session token between runs; default: one per cluster in"
              + " $$XDG_STATE_HOME/capstan.")
  private @Nullable String session;

  ClientFlags() {}

  boolean json() {
    return json;
  }

  boolean receipt() {
    return receipt;
  }

  /**
   * Connects, runs {@code work} in the session saved by earlier runs, and saves the updated session
   * token. Inside the kv shell, uses the shell's session by default.
   */
  int withClient(Terminal terminal, ToIntFunction<CapstanClient> work) {
    Optional<SharedClient> shell = terminal.shared().filter(shared -> session == null);
    if (shell.isPresent() && !connection.namesNode()) {
      return shell.get().use(work::applyAsInt);
    }
    try (CapstanClient client = connection.open(terminal)) {
      Optional<SessionStore> store =
          shell.isPresent() && !connection.namesCluster()
              ? shell.get().session()
              : file(terminal, client);
      store.ifPresent(stored -> client.session().merge(stored.read()));
      try {
        return work.applyAsInt(client);
      } finally {
        store.ifPresent(stored -> remember(stored, client.session().token(), terminal));
      }
    }
  }

  RequestOptions options() {
    RequestOptions options = RequestOptions.DEFAULT.withLevel(level.level()).withReceipt(receipt);
    return connection.timeout().map(options::withDeadline).orElse(options);
  }

  private Optional<SessionStore> file(Terminal terminal, CapstanClient client) {
    if (NO_SESSION.equals(session)) {
      return Optional.empty();
    }
    ClusterView cluster = client.cluster().toCompletableFuture().join();
    return Optional.of(SessionFile.of(terminal, cluster, session));
  }

  /** Saves the session token. Only warns on failure, because the request has already run. */
  public static void remember(SessionStore store, SessionToken seen, Terminal terminal) {
    try {
      store.merge(seen);
    } catch (IOException | CommandFailed | CapstanException e) {
      terminal.warn("cannot save the session token for later runs: " + FileErrors.reason(e));
    }
  }
}
