package io.capstan.client.shell.bulk.load;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.bulk.ProgressMeter;
import io.capstan.client.shell.bulk.ProgressMeter.Amount;
import io.capstan.client.shell.bulk.input.ByteWindow;
import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.RecordReader;
import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.client.shell.bulk.load.Checkpoint.Target;
import io.capstan.client.shell.bulk.load.Loader.End;
import io.capstan.client.shell.bulk.mapping.LoadPlan;
import io.capstan.client.shell.bulk.mapping.RowMaker;
import io.capstan.runtime.Ticker;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A single run of a load, from the checkpoint or the start of the file. Not thread-safe. */
record LoadJob(
    Terminal terminal,
    Ticker ticker,
    LoadPlan plan,
    Target target,
    CheckpointFile checkpoint,
    Loader.Bounds bounds,
    Choices choices) {
  private static final long CHECKPOINT_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * The user's options for a run.
   *
   * @param restart whether to ignore an existing checkpoint
   * @param rejects the file in which to log rejected lines, or null for standard error
   */
  record Choices(boolean restart, @Nullable Path rejects, boolean json) {}

  /** Runs the load, prints a summary, and returns the exit code. */
  Exit run(AsyncKeyspace rows, FileChannel source, Position start)
      throws IOException, InterruptedException {
    RecordReader first = reader(source, start);
    RowMaker maker = plan.rows(plan.header() ? header(first) : null);
    LoadProgress begin =
        resumedProgress(source).orElseGet(() -> LoadProgress.beginningAt(first.position()));
    RecordReader reader = reader(source, begin.acknowledged());
    try (var meter = new ProgressMeter(terminal, ticker, amount(begin), source.size());
        var stop = new StopSignal()) {
      var listener = new Listener(source, meter);
      listener.save(begin);
      Loader.Source lines =
          () -> {
            TextRecord record = reader.next();
            while (record != null && maker.isBlank(record)) {
              record = reader.next();
            }
            return record == null ? null : maker.rowOf(record);
          };
      var loader = new Loader(rows, lines, begin, bounds, listener, stop::asked, ticker);
      End end = runAndSave(loader, listener);
      meter.close();
      return report(end, begin, loader.progress(), meter);
    }
  }

  private RecordReader reader(FileChannel source, Position from) throws IOException {
    return new RecordReader(new ByteWindow(source, from.offset()), plan.dialect(), from.line());
  }

  private static TextRecord header(RecordReader reader) throws IOException {
    TextRecord header = reader.next();
    if (header == null || !header.problem().isEmpty()) {
      throw CommandFailed.usage(
          "the header cannot be read: " + (header == null ? "no line" : header.problem()),
          "without --header columns are numbers");
    }
    return header;
  }

  /**
   * Returns the progress of an earlier run, if any. Throws a usage error if the checkpoint belongs
   * to a different load or the file has changed.
   */
  private Optional<LoadProgress> resumedProgress(FileChannel source) throws IOException {
    Optional<Checkpoint> found = choices.restart() ? Optional.empty() : checkpoint.read();
    if (found.isEmpty()) {
      return Optional.empty();
    }
    LoadProgress progress = found.get().progress();
    String difference = found.get().target().differenceFrom(target);
    if (!difference.isEmpty()) {
      throw CommandFailed.usage(
          "the checkpoint " + checkpoint.path() + " belongs to a load " + difference,
          "start over with --restart, or use another --checkpoint to keep the earlier load"
              + " resumable");
    }
    if (!found.get().file().equals(Fingerprint.of(source, progress.acknowledged().offset()))) {
      throw CommandFailed.usage(
          "the file has changed since line " + progress.acknowledged().line() + " was loaded",
          "load it from the beginning with --restart");
    }
    terminal.say(
        String.format(
            Locale.ROOT,
            "resuming from line %,d: %,d rows are loaded",
            progress.acknowledged().line(),
            progress.loaded()));
    return Optional.of(progress);
  }

  private End runAndSave(Loader loader, Listener listener)
      throws IOException, InterruptedException {
    End end = End.STOPPED;
    try {
      end = loader.run();
    } catch (ClosedByInterruptException e) {
      throw interrupted();
    } finally {
      if (end == End.COMPLETE) {
        checkpoint.remove();
      } else if (listener.source.isOpen()) {
        listener.save(loader.progress());
      }
    }
    return end;
  }

  /**
   * Clears the interrupt flag, which stays set after an interrupt has closed a file channel, and
   * returns an exception to throw instead.
   */
  private static InterruptedException interrupted() {
    boolean unused = Thread.interrupted();
    return new InterruptedException("interrupted during file I/O");
  }

  private static Amount amount(LoadProgress progress) {
    return new Amount(progress.loaded(), progress.acknowledged().offset());
  }

  private Exit report(End end, LoadProgress begin, LoadProgress done, ProgressMeter meter) {
    if (choices.json()) {
      JsonWriter.print(
          terminal.out(),
          fields ->
              fields
                  .field("complete", end == End.COMPLETE)
                  .field("loaded", done.loaded())
                  .field("superseded", done.superseded())
                  .field("rejected", done.rejected())
                  .field("loaded_by_earlier_runs", begin.loaded())
                  .field("seconds", Math.round(meter.seconds() * 1000) / 1000.0)
                  .field("rows_per_second", Math.round(meter.rowsPerSecond(amount(done)))));
    } else {
      terminal.out().println(summary(begin, done, meter));
    }
    terminal.out().flush();
    return switch (end) {
      case TOO_MANY_REJECTED -> {
        terminal.say("kv: more than " + bounds.rejects() + " lines are rejected");
        terminal.say("    resume with a higher --max-rejects, or fix the file and --restart");
        yield Exit.REFUSED;
      }
      case COMPLETE -> done.rejected() > 0 ? Exit.REFUSED : Exit.OK;
      default -> {
        terminal.say(
            checkpoint.isKept()
                ? "kv: stopped; run the same command again to resume"
                : "kv: stopped; load it again from the beginning, which is safe to repeat");
        yield Exit.UNAVAILABLE;
      }
    };
  }

  private static String summary(LoadProgress begin, LoadProgress done, ProgressMeter meter) {
    return String.format(
        Locale.ROOT,
        "%,d rows loaded%s, %,d lines rejected%s, in %.1f s (%s)",
        done.loaded(),
        done.superseded() == 0
            ? ""
            : String.format(
                Locale.ROOT, ", %,d of them superseded by later writes", done.superseded()),
        done.rejected(),
        begin.loaded() == 0
            ? ""
            : String.format(Locale.ROOT, ", %,d of the rows by earlier runs", begin.loaded()),
        meter.seconds(),
        meter.rates(amount(done)));
  }

  /** A listener that saves checkpoints and reports progress and rejected lines. */
  private final class Listener implements Loader.Events {
    private final FileChannel source;
    private final ProgressMeter meter;
    private long savedNanos = ticker.nanos();

    Listener(FileChannel source, ProgressMeter meter) {
      this.source = source;
      this.meter = meter;
    }

    @Override
    public void rejected(long line, String reason) throws IOException {
      String text = "line " + line + ": " + reason;
      Path file = choices.rejects();
      if (file == null) {
        meter.say(text);
      } else {
        Files.writeString(
            file,
            text + "\n",
            StandardCharsets.UTF_8,
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
      }
    }

    @Override
    public void tick(LoadProgress progress) throws IOException {
      if (ticker.nanos() - savedNanos >= CHECKPOINT_NANOS) {
        save(progress);
      }
      meter.show(amount(progress));
    }

    void save(LoadProgress progress) throws IOException {
      savedNanos = ticker.nanos();
      try {
        Fingerprint file = Fingerprint.of(source, progress.acknowledged().offset());
        checkpoint.write(new Checkpoint(target, file, progress));
      } catch (ClosedByInterruptException e) {
        throw e;
      } catch (IOException e) {
        throw CommandFailed.usage(
            "cannot write the checkpoint " + checkpoint.path() + ": " + e,
            "choose another path with --checkpoint");
      }
    }
  }
}
