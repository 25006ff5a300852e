package io.capstan.client.shell.data;

import picocli.CommandLine.Option;

/** The {@code --keyspace} option. */
public final class KeyspaceFlag {
  @Option(
      names = {"-k", "--keyspace"},
      paramLabel = "NAME",
      defaultValue = "strong",
      description = "The keyspace; default: ${DEFAULT-VALUE}.")
  private String keyspace = "strong";

  public String keyspace() {
    return keyspace;
  }
}
