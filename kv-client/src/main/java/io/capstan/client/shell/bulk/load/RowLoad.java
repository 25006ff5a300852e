package io.capstan.client.shell.bulk.load;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Row;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.bulk.ProgressMeter;
import io.capstan.client.shell.bulk.ProgressMeter.Amount;
import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.load.Loader.End;
import io.capstan.client.shell.bulk.mapping.LoadedLine;
import io.capstan.client.shell.bulk.mapping.LoadedLine.RowToPut;
import io.capstan.client.shell.output.Bytes;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A pipelined bulk writer for rows that do not come from a text file. Not thread-safe.
 *
 * @param retryTimeout how long to retry a failing row
 * @param retry the hint that tells the user how to continue after a failure
 */
public record RowLoad(Terminal terminal, Duration retryTimeout, String retry) {
  private static final int IN_FLIGHT = 1024;

  @FunctionalInterface
  public interface Rows {
    /** Returns the next row, or null at the end. */
    @Nullable Row next() throws IOException;
  }

  /** The number of rows written. {@code complete} is false if the load was interrupted. */
  public record Loaded(long rows, boolean complete) {}

  /**
   * Writes all rows, and warns if any were superseded.
   *
   * @throws io.capstan.error.CapstanException if a put fails with a non-retryable error
   * @throws io.capstan.client.shell.CommandFailed if a row is rejected, or keeps failing for longer
   *     than the retry timeout
   */
  public Loaded run(AsyncKeyspace keyspace, Rows rows) throws IOException, InterruptedException {
    Ticker ticker = Ticker.system();
    End end;
    LoadProgress done;
    try (var meter = new ProgressMeter(terminal, ticker, Amount.NOTHING, 0);
        var stop = new StopSignal()) {
      var loader =
          new Loader(
              keyspace,
              new NumberedSource(rows, retry),
              LoadProgress.beginningAt(Position.START),
              new Loader.Bounds(IN_FLIGHT, retryTimeout, 0),
              new ProgressListener(meter, retry),
              stop::asked,
              ticker);
      end = loader.run();
      done = loader.progress();
    }
    warnOfSuperseded(done);
    return new Loaded(done.loaded(), end == End.COMPLETE);
  }

  private void warnOfSuperseded(LoadProgress done) {
    if (done.superseded() > 0) {
      terminal.warn(
          String.format(
              Locale.ROOT,
              "%,d of %,d rows were not kept, because later writes or removals supersede them; to get them back, restore with --replace or --as",
              done.superseded(),
              done.loaded()));
    }
  }

  private static CommandFailed rejection(LoadedLine line, String reason, String retry) {
    return CommandFailed.usage(
        "the cluster rejected row %d: %s".formatted(line.line(), reason),
        "fix the cause, and " + retry);
  }

  /** An adapter that uses the row number as the line number and the total bytes as the offset. */
  private static final class NumberedSource implements Loader.Source {
    private final Rows rows;
    private final String retry;
    private Position position = Position.START;

    NumberedSource(Rows rows, String retry) {
      this.retry = retry;
      this.rows = rows;
    }

    @Override
    public @Nullable LoadedLine next() throws IOException {
      Row row = rows.next();
      if (row == null) {
        return null;
      }
      long line = position.line();
      position = new Position(position.offset() + row.key().length + row.value().length, line + 1);
      return new RowToPut(line, 1, position, row.key(), row.value(), row.expiresAt());
    }

    @Override
    public String place(RowToPut row) {
      return "the row with the key " + Bytes.visible(row.key());
    }

    @Override
    public CommandFailed refusal(RowToPut row, String reason) {
      return rejection(row, reason, retry);
    }

    @Override
    public String advice() {
      return "see: kv admin node list   (then " + retry + ")";
    }
  }

  private record ProgressListener(ProgressMeter pace, String retry) implements Loader.Events {
    @Override
    public void rejected(LoadedLine line, String reason) {
      throw rejection(line, reason, retry);
    }

    @Override
    public void tick(LoadProgress progress) {
      pace.show(progress.amount());
    }
  }
}
