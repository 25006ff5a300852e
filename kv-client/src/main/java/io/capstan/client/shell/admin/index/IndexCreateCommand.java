package io.capstan.client.shell.admin.index;

import io.capstan.client.Admin;
import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.index.IndexDefinitions;
import io.capstan.v1.IndexStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv index create} command. */
@Command(
    name = "create",
    description = {
      "Creates an index on JSON fields of a STRONG keyspace, and waits until it is built.",
      "",
      "The keyspace stays in service. Rows sort by the first field, then by the second, and so on.",
      "Ctrl-C ends only the wait. The command can be repeated, and then waits again."
    },
    footer = {
      "%nExamples:",
      "  kv index create orders by-status --field /status --field /created",
      "  kv index create orders by-city --field /address/city --no-wait"
    })
final class IndexCreateCommand implements Callable<Integer> {
  /** The timeout for a shard's report, after which the command stops waiting. */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(30);

  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Parameters(index = "0", paramLabel = "KEYSPACE", description = "The keyspace.")
  private String keyspace = "";

  @Parameters(index = "1", paramLabel = "NAME", description = "The name of the index.")
  private String name = "";

  @Option(
      names = "--field",
      paramLabel = "POINTER",
      required = true,
      description = "A field as a JSON pointer, such as /address/city; may be repeated.")
  private List<String> fields = new ArrayList<>();

  @Option(names = "--no-wait", description = "Returns without waiting for the build.")
  private boolean noWait;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  private final Terminal terminal;

  IndexCreateCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    IndexDefinitions.check(name, fields);
    IndexStatus index = connection.use(terminal, this::create).orElse(null);
    if (index == null) {
      return Exit.UNAVAILABLE.code();
    }
    if (json) {
      IndexText.printJson(terminal.out(), index);
    } else {
      terminal.out().println(IndexText.summary(index));
    }
    IndexText.warnings(index).forEach(terminal::warn);
    return Exit.OK.code();
  }

  /** Returns the index, or nothing if the wait was interrupted. */
  private Optional<IndexStatus> create(CapstanClient client) {
    Admin admin = client.admin();
    IndexStatus created =
        admin.createIndex(keyspace, name, fields, admin.deadline()).toCompletableFuture().join();
    if (noWait || created.getReady()) {
      return Optional.of(created);
    }
    try (StopSignal stop = new StopSignal()) {
      Optional<IndexStatus> built =
          new BuildWait(client, terminal, SILENCE_MAX, stop::asked).await(created, keyspace);
      if (built.isEmpty()) {
        // The process may exit as soon as the signal is closed, so this cannot be left to a caller.
        terminal.say("stopped waiting; the build continues, see: kv index list " + keyspace);
      }
      return built;
    }
  }
}
