package io.capstan.client.shell.admin.index;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.output.ProgressLine;
import io.capstan.error.CapstanException;
import io.capstan.ring.KeyspaceSize;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.SpaceReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/**
 * A command's wait for the build of an index, with a display of the progress.
 *
 * @param silenceMax how long a shard may fail to report
 */
public record BuildWait(
    CapstanClient client, Terminal terminal, Duration silenceMax, BooleanSupplier stopped) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private static final int POLLS_PER_COUNT = 5;

  /** The time between lines of progress if there is no terminal. */
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

  /**
   * Blocks until an index is ready, and returns it, or nothing if the command was interrupted.
   *
   * @param shownKeyspace the name by which the user knows the keyspace
   * @throws CommandFailed if the index is dropped, or a shard stays silent
   */
  public Optional<IndexStatus> await(IndexStatus begun, String shownKeyspace) {
    if (begun.getReady()) {
      return Optional.of(begun);
    }
    Ticker ticker = Ticker.system();
    long heardNanos = ticker.nanos();
    long loggedNanos = heardNanos;
    CompletableFuture<OptionalLong> total = rowCount(begun.getKeyspace());
    int polls = 0;
    try (ProgressLine line = new ProgressLine(terminal)) {
      while (new Poll(ticker, POLL_INTERVAL).pause() && !stopped.getAsBoolean()) {
        Optional<IndexStatus> now = fetch(begun);
        if (now.filter(IndexStatus::getReady).isPresent()) {
          return now;
        }
        if (now.filter(index -> index.getSilentShardsCount() == 0).isPresent()) {
          heardNanos = ticker.nanos();
        } else if (ticker.nanos() - heardNanos > silenceMax.toNanos()) {
          throw silent(begun, shownKeyspace);
        }
        // The nodes may still have been measuring a keyspace that has just been filled.
        if (++polls % POLLS_PER_COUNT == 0 && total.isDone() && total.join().isEmpty()) {
          total = rowCount(begun.getKeyspace());
        }
        String text =
            progress(now.orElse(begun), shownKeyspace, total.getNow(OptionalLong.empty()));
        line.show(text);
        if (!terminal.interactive().err()
            && ticker.nanos() - loggedNanos > LOG_INTERVAL.toNanos()) {
          loggedNanos = ticker.nanos();
          terminal.say(text);
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the index's current state, or nothing after a transient failure. */
  private Optional<IndexStatus> fetch(IndexStatus index) {
    List<IndexStatus> all;
    try {
      all =
          client
              .admin()
              .listIndexes(index.getKeyspace(), client.admin().deadline())
              .toCompletableFuture()
              .join();
    } catch (CompletionException e) {
      if (CapstanException.from(e).failure().mayPass()) {
        return Optional.empty();
      }
      throw e;
    }
    return all.stream()
        .filter(each -> each.getDefinition().equals(index.getDefinition()))
        .findFirst()
        .or(() -> {
          throw CommandFailed.refused(
              "index \"%s\" was dropped during its build"
                  .formatted(index.getDefinition().getName()),
              "see: kv index list");
        });
  }

  private static CommandFailed silent(IndexStatus index, String keyspace) {
    return CommandFailed.unavailable(
        "index \"%s\" of \"%s\" is not known to be ready, because a shard does not report"
            .formatted(index.getDefinition().getName(), keyspace),
        "a build continues once its shard has a leader; see: kv status, and kv index list");
  }

  /** Returns the line of progress. The total may be an estimate, so 100% is never shown. */
  static String progress(IndexStatus index, String keyspace, OptionalLong total) {
    long done = index.getIndexedRows() + index.getSkippedRows() + index.getOversizedRows();
    boolean knowsShare = total.orElse(0) > 0 && index.getSilentShardsCount() == 0;
    return "%sindex %s of %s: %s, %s"
        .formatted(
            knowsShare ? "%2d%%  ".formatted(Math.min(99, 100 * done / total.getAsLong())) : "",
            index.getDefinition().getName(),
            keyspace,
            IndexText.state(index),
            IndexText.rows(done));
  }

  private CompletableFuture<OptionalLong> rowCount(String name) {
    return NodeAnswers.ask(client, client.admin()::keyspaceSpace)
        .thenApply(answers -> rowCount(name, answers))
        .exceptionally(failure -> OptionalLong.empty())
        .toCompletableFuture();
  }

  private static OptionalLong rowCount(String name, NodeAnswers<List<KeyspaceSpace>> answers) {
    List<SpaceReport> reports =
        answers.responses().values().stream()
            .map(spaces -> SpaceReport.newBuilder().addAllKeyspaces(spaces).build())
            .toList();
    KeyspaceSize size = KeyspaceSize.of(answers.view().keyspaces(), reports).get(name);
    return size == null ? OptionalLong.empty() : size.rows();
  }
}
