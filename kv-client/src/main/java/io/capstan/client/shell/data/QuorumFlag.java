package io.capstan.client.shell.data;

import io.capstan.client.Quorum;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --quorum} option. */
public final class QuorumFlag {
  @Option(
      names = "--quorum",
      paramLabel = "QUORUM",
      description =
          "Quorum in an EVENTUAL keyspace: ${COMPLETION-CANDIDATES}; default: the keyspace's.")
  private @Nullable QuorumName name;

  public Quorum quorum() {
    return name == null ? Quorum.KEYSPACE_DEFAULT : name.toQuorum();
  }
}
