package io.capstan.client.shell.admin.slow;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Durations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Clocks;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv admin slow} command, which shows the recent slow requests of all nodes. */
@Command(
    name = "slow",
    description = {
      "Shows recent slow requests, and where their time went.",
      "Each node keeps a sample of the requests that took at least log-slow-requests. With"
          + " --node, only that node is asked."
    },
    footer = {
      "%nExamples:",
      "  kv admin slow",
      "  kv admin slow --keyspace orders --since 10m",
      "  kv admin slow --node n2 --limit 1000 --json",
      "%nYou see the keys of the keyspaces that you may read. Only administrators see the names",
      "of other users. To record faster requests for a while, run:",
      "  kv admin setting log-slow-requests=5ms --for 10m"
    })
public final class SlowCommand implements Callable<Integer> {
  private static final Duration DEFAULT_WINDOW = Duration.ofMinutes(1);
  private static final GetNodeStatusRequest REQUEST =
      GetNodeStatusRequest.newBuilder().setSlowRequests(true).setResources(true).build();

  @Mixin private AdminFlags flags = new AdminFlags();

  @Option(
      names = {"-k", "--keyspace"},
      paramLabel = "NAME",
      description = "Shows only the requests that use this keyspace.")
  private @Nullable String keyspace;

  @Option(
      names = "--since",
      paramLabel = "DURATION",
      converter = Durations.class,
      description = "Looks this far back; default: the minute up to the latest slow request.")
  private @Nullable Duration since;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description =
          "Shows at most N requests, shared evenly among operations and keyspaces; default: 20.")
  private int limit = 20;

  private final Terminal terminal;

  public SlowCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (limit < 1) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, "--limit must be at least 1");
    }
    Map<String, GetNodeStatusResponse> statuses = statuses();
    List<Slow> all = new ArrayList<>();
    statuses.forEach(
        (node, status) -> status.getSlowRequestsList().forEach(r -> all.add(new Slow(node, r))));
    List<Slow> matching = all.stream().filter(this::matches).toList();
    long fromMillis = windowStart(matching);
    List<Slow> recent = from(fromMillis, matching);

    if (recent.isEmpty()) {
      terminal.say(
          "No slow requests were found%s. %s"
              .formatted(filters(), SlowSummary.nothingRecorded(statuses)));
    } else if (flags.json()) {
      Slow.choose(recent, limit).forEach(slow -> JsonWriter.print(terminal.out(), slow::writeTo));
    } else {
      PrintStream out = terminal.out();
      Slow.table(Slow.choose(recent, limit)).print(out);
      out.println();
      out.println(count(recent.size(), fromMillis, matching.size() - recent.size()));
      out.println(SlowSummary.mostTime(recent));
      SlowSummary.large("Large requests can delay others", recent).ifPresent(out::println);
      List<Slow> others = from(fromMillis, all).stream().filter(slow -> !matches(slow)).toList();
      SlowSummary.large("Large requests in other keyspaces can delay these", others)
          .ifPresent(out::println);
      SlowSummary.busyMachines(statuses).ifPresent(out::println);
    }
    return Exit.OK.code();
  }

  /** Returns the statuses of the nodes that report slow requests, and warns of the others. */
  private Map<String, GetNodeStatusResponse> statuses() {
    NodeAnswers<GetNodeStatusResponse> answers =
        flags.ask(
            terminal,
            client ->
                NodeAnswers.ask(
                    client,
                    flags.node().stream().toList(),
                    node -> client.admin().nodeStatus(node, REQUEST)));
    if (keyspace != null && answers.view().keyspace(keyspace).isEmpty()) {
      throw CapstanException.of(
          Failure.KEYSPACE_UNKNOWN,
          "there is no keyspace '%s'; see kv keyspace list".formatted(Bytes.visible(keyspace)));
    }
    answers.reportUnresponsive(terminal);
    Map<String, GetNodeStatusResponse> current = new TreeMap<>(answers.responses());
    current.values().removeIf(status -> !status.hasSlowRequestMicros());
    List<String> old =
        answers.responses().keySet().stream().filter(id -> !current.containsKey(id)).toList();
    String lacking =
        "the release of %s does not report slow requests; read logs/slow.log there"
            .formatted(String.join(", ", old));
    if (current.isEmpty()) {
      throw CapstanException.of(Failure.VERSION_UNSUPPORTED, lacking);
    }
    if (!old.isEmpty()) {
      terminal.warn(lacking);
    }
    return current;
  }

  private String filters() {
    return (keyspace == null ? "" : " in keyspace " + keyspace)
        + flags.node().map(node -> " on node " + node).orElse("")
        + (since == null
            ? ""
            : " since "
                + Instant.ofEpochMilli(windowStart(List.of())).truncatedTo(ChronoUnit.SECONDS));
  }

  private boolean matches(Slow slow) {
    return keyspace == null || slow.request().getKeyspacesList().contains(keyspace);
  }

  private long windowStart(List<Slow> matching) {
    return since != null
        ? Clocks.system().millis() - since.toMillis()
        : matching.stream().mapToLong(Slow::timeMillis).max().orElse(0) - DEFAULT_WINDOW.toMillis();
  }

  private static List<Slow> from(long millis, List<Slow> requests) {
    return requests.stream().filter(slow -> slow.timeMillis() >= millis).toList();
  }

  private String count(int recent, long fromMillis, int older) {
    return "Showing %d of the %d sampled since %s%s."
        .formatted(
            Math.min(limit, recent),
            recent,
            Instant.ofEpochMilli(fromMillis).truncatedTo(ChronoUnit.SECONDS),
            older == 0 ? "" : "; --since can add " + older + " from before");
  }
}
