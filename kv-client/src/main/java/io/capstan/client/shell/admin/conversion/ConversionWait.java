package io.capstan.client.shell.admin.conversion;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.ProgressLine;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Conversion;
import io.capstan.v1.ConversionProgress;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/** A command's wait for the end of a conversion, with a display of the progress. Single use. */
public final class ConversionWait {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final int POLLS_PER_PROGRESS = 3;

  /** The time between lines of progress if there is no terminal. */
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

  /** The least time between lines that give a new reason for waiting. */
  private static final Duration REASON_INTERVAL = Duration.ofSeconds(2);

  /** The time without a metadata leader after which the command stops waiting. */
  private static final Duration SILENCE_MAX = Duration.ofMinutes(1);

  private final CapstanClient client;
  private final Terminal terminal;
  private final Keyspace source;
  private final Conversion conversion;
  private final OptionalLong totalRows;
  private final Ticker ticker = Ticker.system();
  private final Map<String, CompletableFuture<?>> statusCalls = new HashMap<>();
  private volatile ConversionProgress progress = ConversionProgress.getDefaultInstance();
  private long heardNanos = ticker.nanos();
  private long loggedNanos = heardNanos;
  private String loggedReason = "";

  public ConversionWait(
      CapstanClient client,
      Terminal terminal,
      Keyspace source,
      Conversion conversion,
      OptionalLong totalRows) {
    this.client = client;
    this.terminal = terminal;
    this.source = source;
    this.conversion = conversion;
    this.totalRows = totalRows;
  }

  /**
   * Blocks until the conversion has produced its keyspace, and returns that, or nothing if the
   * command was interrupted.
   *
   * @throws CommandFailed if the conversion ends otherwise, or the metadata stays unavailable
   */
  public Optional<Keyspace> await(BooleanSupplier stopped) {
    try (ProgressLine line = new ProgressLine(terminal)) {
      for (int polls = 0;
          new Poll(ticker, POLL_INTERVAL).pause() && !stopped.getAsBoolean();
          polls++) {
        Optional<ClusterView> view = latest();
        Optional<Keyspace> result =
            view.flatMap(now -> result(now.keyspaces(), source, conversion));
        if (result.isPresent()) {
          return result;
        }
        if (view.isPresent() && polls % POLLS_PER_PROGRESS == 0) {
          view.get().nodes().forEach(this::requestProgress);
        }
        show(line, view.isPresent() ? progress : waitingForLeader());
      }
    }
    return Optional.empty();
  }

  private ConversionProgress waitingForLeader() {
    return progress.toBuilder().setWaitingFor("a leader of the metadata").build();
  }

  /** Returns the leader's view, because a lagging node would show no trace of the conversion. */
  private Optional<ClusterView> latest() {
    try {
      ClusterView view = client.admin().latestCluster().toCompletableFuture().join();
      heardNanos = ticker.nanos();
      return Optional.of(view);
    } catch (CompletionException e) {
      CapstanException cause = CapstanException.from(e);
      if (cause.failure().mayPass() && ticker.nanos() - heardNanos < SILENCE_MAX.toNanos()) {
        return Optional.empty();
      }
      throw CommandFailed.unavailable(
          "%s has begun, but its state is unknown: %s"
              .formatted(ConversionText.subject(source.getName(), conversion), cause.getMessage()),
          "see kv status; " + ConversionText.advice(source.getName(), conversion));
    }
  }

  /**
   * Returns the keyspace that a conversion has produced, or nothing while it runs.
   *
   * @throws CommandFailed if it has ended without one
   */
  static Optional<Keyspace> result(
      List<Keyspace> keyspaces, Keyspace source, Conversion conversion) {
    Optional<Keyspace> produced =
        keyspaces.stream().filter(each -> each.getOrigin().getId() == conversion.getId()).findAny();
    if (produced.isPresent()) {
      return produced;
    }
    String subject = ConversionText.subject(source.getName(), conversion);
    Conversion now =
        keyspaces.stream()
            .filter(each -> each.getIncarnation() == source.getIncarnation())
            .findAny()
            .orElseThrow(() ->
                CommandFailed.unknown(
                    "the outcome of %s is unknown, because the keyspace has since been dropped or replaced"
                        .formatted(subject),
                    "see: kv keyspace list"))
            .getConversion();
    if (now.getId() != conversion.getId()) {
      throw CommandFailed.refused(
          subject + " was canceled", "run the command again if it is still wanted");
    }
    if (now.getState() == Conversion.State.STATE_FAILED) {
      throw CommandFailed.refused(
          subject + " failed: " + Bytes.visible(now.getFailure()),
          "\"%s\" is unchanged; run the command again once the cause is fixed"
              .formatted(source.getName()));
    }
    return Optional.empty();
  }

  /** Asks a node without waiting, so that one that is down does not delay the display. */
  private void requestProgress(Node node) {
    CompletableFuture<?> previous = statusCalls.get(node.getId());
    if (previous != null && !previous.isDone()) {
      return;
    }
    var request = GetNodeStatusRequest.newBuilder().setConversionsOf(source.getName()).build();
    statusCalls.put(
        node.getId(),
        client
            .admin()
            .nodeStatus(node.getId(), request)
            .thenAccept(status ->
                status.getConversionsList().stream()
                    .filter(each -> each.getId() == conversion.getId())
                    .forEach(each -> progress = each))
            .toCompletableFuture());
  }

  /** Prints the reason for a wait separately, because a wrapped line cannot be redrawn. */
  private void show(ProgressLine line, ConversionProgress now) {
    String text = text(source.getName(), now, totalRows);
    boolean hasNewReason =
        !now.getWaitingFor().isEmpty() && !now.getWaitingFor().equals(loggedReason);
    long sinceLogged = ticker.nanos() - loggedNanos;
    if ((hasNewReason && sinceLogged > REASON_INTERVAL.toNanos())
        || (!terminal.interactive().err() && sinceLogged > LOG_INTERVAL.toNanos())) {
      loggedNanos = ticker.nanos();
      loggedReason = now.getWaitingFor();
      line.close();
      terminal.say(text);
    }
    line.show(
        text(source.getName(), now.toBuilder().clearWaitingFor().build(), totalRows)
            + (now.getWaitingFor().isEmpty() ? "" : "; waiting"));
  }

  /** Returns the line of progress. The total is an estimate, so 100% is never shown. */
  static String text(String name, ConversionProgress progress, OptionalLong total) {
    long percent =
        progress.getCatchingUp() ? 99 : 100 * progress.getRows() / Math.max(1, total.orElse(0));
    return "%s%s: %s copied%s%s"
        .formatted(
            total.orElse(0) > 0 ? "%2d%%  ".formatted(Math.min(99, percent)) : "",
            name,
            ConversionText.rows(progress.getRows()),
            progress.getCatchingUp() ? ", catching up with changes" : "",
            progress.getWaitingFor().isEmpty()
                ? ""
                : "; waiting for " + Bytes.visible(progress.getWaitingFor()));
  }
}
