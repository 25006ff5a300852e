package io.capstan.client.shell.local;

import io.capstan.client.shell.Terminal;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --dir} option, which selects a local cluster. */
public final class DirectoryFlag {
  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "The cluster's directory; default: $$KV_HOME or .kv.")
  private @Nullable Path dir;

  public ClusterDirectory choose(Terminal terminal) {
    return ClusterDirectory.choose(dir, terminal);
  }
}
