package io.capstan.client.shell;

import io.capstan.runtime.BuildInfo;
import io.capstan.util.JsonWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Option;

/** The {@code kv version} command. */
@Command(
    name = "version",
    description = "Shows Capstan's release and commit, and the Java version.",
    footer = {"%nExamples:", "  kv version", "  kv version --json"})
final class VersionCommand implements Callable<Integer>, IVersionProvider {
  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  private final Terminal terminal;

  VersionCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields ->
              fields
                  .field("version", BuildInfo.current().version())
                  .field("java", Runtime.version().toString())
                  .field("release", BuildInfo.current().release())
                  .field("commit", BuildInfo.current().commit()));
    } else {
      terminal.out().println(getVersion()[0]);
    }
    return Exit.OK.code();
  }

  @Override
  public String[] getVersion() {
    BuildInfo build = BuildInfo.current();
    return new String[] {
      "capstan " + build.version() + " (Java " + Runtime.version() + ") " + build.describe()
    };
  }
}
