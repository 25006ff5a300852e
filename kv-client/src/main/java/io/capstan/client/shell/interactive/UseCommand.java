package io.capstan.client.shell.interactive;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.util.Spelling;
import io.capstan.v1.Keyspace;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The shell's {@code use} command, which sets the default keyspace. */
@Command(
    name = "use",
    description = "Sets the default keyspace.",
    footer = {"%nExamples:", "  use orders"})
final class UseCommand implements Callable<Integer> {
  @Parameters(paramLabel = "KEYSPACE", description = "An existing keyspace; see: keyspace list.")
  private String keyspace = "";

  private final ShellConnection connection;
  private final ShellSettings settings;

  UseCommand(ShellConnection connection, ShellSettings settings) {
    this.connection = connection;
    this.settings = settings;
  }

  @Override
  public Integer call() {
    ClusterView view = connection.now();
    if (view.keyspace(keyspace).isEmpty()) {
      throw CommandFailed.usage(
          "there is no keyspace '" + keyspace + "'",
          Spelling.nearest(keyspace, view.keyspaces().stream().map(Keyspace::getName).toList())
              .map(near -> "did you mean '" + near + "'? ")
              .orElse("")
              .concat("see: keyspace list"));
    }
    settings.use(keyspace);
    return Exit.OK.code();
  }
}
