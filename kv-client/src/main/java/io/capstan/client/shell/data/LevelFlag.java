package io.capstan.client.shell.data;

import io.capstan.client.Level;
import picocli.CommandLine.Option;

/** The {@code --level} option, which sets the consistency level of reads. */
public final class LevelFlag {
  @Option(
      names = "--level",
      paramLabel = "LEVEL",
      converter = LevelConverter.class,
      completionCandidates = LevelNames.class,
      description =
          "Read consistency: strong, session, bounded:TIME or eventual; default: the keyspace's.")
  private Level level = Level.KEYSPACE_DEFAULT;

  public Level level() {
    return level;
  }
}
