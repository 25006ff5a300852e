package io.capstan.jepsen.analyze;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.jepsen.nemesis.Faults;
import io.capstan.jepsen.workload.Workloads;
import io.capstan.util.JsonWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code kv jepsen faults} command, which lists the available faults and workloads. */
@Command(
    name = "faults",
    description = "Lists the faults that --nemesis accepts, and the workloads.",
    footer = {"%nExamples:", "  kv jepsen faults", "  kv jepsen faults --json"})
final class FaultsCommand implements Callable<Integer> {
  private final Terminal terminal;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  FaultsCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields ->
              fields
                  .map("faults", Faults.DESCRIPTIONS)
                  .object("workloads", FaultsCommand::writeWorkloads));
    } else {
      terminal.out().println("Faults:");
      Faults.DESCRIPTIONS.forEach(this::printEntry);
      terminal.out().println();
      terminal.out().println("Workloads:");
      Workloads.NAMES.forEach(name -> printEntry(name, Workloads.named(name).description()));
    }
    return Exit.OK.code();
  }

  private static void writeWorkloads(JsonWriter json) {
    Workloads.NAMES.forEach(name -> json.field(name, Workloads.named(name).description()));
  }

  private void printEntry(String name, String description) {
    terminal.out().println("  %-22s %s".formatted(name, description));
  }
}
