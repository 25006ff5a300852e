package io.capstan.client.shell.admin.node;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Durations;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.stopping.StopVerdict;
import io.capstan.stopping.StopVerdict.Answer;
import io.capstan.util.JsonWriter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv admin node can-stop} command, which restart procedures run before each stop. */
@Command(
    name = "can-stop",
    description = {
      "Checks that all Raft groups and EVENTUAL quorums keep their majority without these nodes.",
      "",
      "A replica does not count if it is unreachable, not ready, more than a second behind, or on",
      "a stalled or full disk. The command stops nothing and reserves nothing.",
      "",
      "Exits with 0 for yes, with 3 for no or an unavoidable outage, and with 4 if it cannot tell."
    },
    footer = {
      "%nExamples:",
      "  kv admin node can-stop n2",
      "  kv admin node can-stop n2 n5        both at once?",
      "  kv admin node can-stop n2 --wait 10m && ssh n2 systemctl restart capstan"
    })
final class NodeCanStopCommand implements Callable<Integer> {
  private static final Poll POLL = new Poll(Ticker.system(), Duration.ofSeconds(1));

  @Parameters(paramLabel = "NODE", arity = "1..*", description = "The nodes to stop together.")
  private List<String> nodes = List.of();

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Durations.class,
      description = "Repeats the check for this long while the answer is no or unknown.")
  private Duration wait = Duration.ZERO;

  @Option(
      names = "--allow-unavoidable",
      description =
          "Exits with 0 if the outage is unavoidable: every quorum at risk has too few"
              + " replicas to do without these nodes, as in a region with one replica.")
  private boolean allowUnavoidable;

  @Mixin private AdminFlags flags = new AdminFlags();

  private final Terminal terminal;
  private final Set<String> reported = new HashSet<>();

  NodeCanStopCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    reported.clear();
    StopVerdict verdict =
        flags.ask(terminal, client -> CompletableFuture.completedFuture(await(client)));
    if (flags.json()) {
      JsonWriter.print(terminal.out(), verdict::write);
    } else {
      terminal.out().println(verdict.answer().text() + ": " + summary(verdict));
      verdict.reasons().forEach(line -> terminal.out().println("  " + Bytes.visible(line)));
    }
    return exit(verdict.answer()).code();
  }

  /** Returns the first verdict that waiting cannot improve, or else the last one. */
  private StopVerdict await(CapstanClient client) {
    long start = POLL.ticker().nanos();
    while (true) {
      boolean last = Duration.ofNanos(POLL.ticker().nanos() - start).compareTo(wait) >= 0;
      try {
        StopVerdict verdict = StopChecks.run(client, nodes);
        if (last || verdict.answer() == Answer.YES || verdict.answer() == Answer.UNAVOIDABLE) {
          return verdict;
        }
        report(verdict.reasons());
      } catch (CompletionException e) {
        CapstanException failure = CapstanException.from(e);
        if (last || !failure.failure().mayPass()) {
          throw e;
        }
        report(List.of(String.valueOf(failure.getMessage())));
      }
      if (!POLL.pause()) {
        wait = Duration.ZERO;
      }
    }
  }

  /** Prints the reasons that the previous check did not have. */
  private void report(List<String> reasons) {
    reasons.stream()
        .filter(reason -> !reported.contains(reason))
        .forEach(reason -> terminal.err().println("waiting: " + Bytes.visible(reason)));
    reported.clear();
    reported.addAll(reasons);
  }

  private String summary(StopVerdict verdict) {
    String without = " without " + String.join(", ", verdict.nodes());
    return switch (verdict.answer()) {
      case YES -> "every quorum keeps its majority" + without;
      case NO -> "these quorums would have no majority" + without;
      case UNKNOWN -> "these quorums might have no majority" + without;
      case UNAVOIDABLE ->
          "these quorums are too small to work"
              + without
              + (allowUnavoidable ? "" : "; to accept that, add --allow-unavoidable");
    };
  }

  private Exit exit(Answer answer) {
    return switch (answer) {
      case YES -> Exit.OK;
      case UNAVOIDABLE -> allowUnavoidable ? Exit.OK : Exit.REFUSED;
      case UNKNOWN -> Exit.UNKNOWN;
      case NO -> Exit.REFUSED;
    };
  }
}
