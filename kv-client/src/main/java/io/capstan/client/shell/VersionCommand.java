package io.capstan.client.shell;

import io.capstan.client.shell.output.Json;
import io.capstan.runtime.BuildInfo;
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
      Json.print(
          terminal.out(),
          fields -> {
            fields.writeStringField("version", BuildInfo.current().version());
            fields.writeStringField("java", Runtime.version().toString());
            fields.writeStringField("release", BuildInfo.current().release());
            fields.writeStringField("commit", BuildInfo.current().commit());
          });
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
