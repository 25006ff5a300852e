package io.capstan.client.shell.bulk.load;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.bulk.ProgressMeter;
import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.Records;
import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.client.shell.bulk.load.Checkpoint.Target;
import io.capstan.client.shell.bulk.load.Loader.End;
import io.capstan.client.shell.bulk.mapping.LoadPlan;
import io.capstan.client.shell.bulk.mapping.LoadedLine;
import io.capstan.client.shell.bulk.mapping.LoadedLine.Skipped;
import io.capstan.client.shell.bulk.mapping.RowMaker;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Ticker;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.io.PrintStream;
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
    TextRecord header = plan.header() ? header(plan.read(source, start)) : null;
    RowMaker maker = plan.rows(header);
    Position first = header == null ? start : header.next();
    LoadProgress begin = resumedProgress(source).orElseGet(() -> LoadProgress.beginningAt(first));
    Records reader = plan.read(source, start, begin.acknowledged());
    try (var journal = new LoadJournal(checkpoint, first, begin);
        var meter = new ProgressMeter(terminal, ticker, begin.amount(), source.size());
        var stop = new StopSignal()) {
      var listener = new Listener(source, meter, journal, begin, stop);
      listener.save(begin);
      var loader =
          new Loader(rows, () -> next(reader, maker), begin, bounds, listener, stop::asked, ticker);
      return exit(runAndReport(loader, listener), loader);
    }
  }

  private static @Nullable LoadedLine next(Records reader, RowMaker maker) throws IOException {
    TextRecord record = reader.next();
    if (record == null) {
      return null;
    }
    return maker.isBlank(record)
        ? new Skipped(record.line(), record.column(), record.next())
        : maker.rowOf(record);
  }

  private static TextRecord header(Records reader) throws IOException {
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

  private End runAndReport(Loader loader, Listener listener)
      throws IOException, InterruptedException {
    End end;
    try {
      end = runAndSave(loader, listener);
    } catch (CapstanException | CommandFailed e) {
      // With --json, standard output has only the error.
      listener.summarize(loader, End.STOPPED, terminal.err());
      throw e;
    }
    listener.summarize(loader, end, terminal.out());
    if (end == End.COMPLETE) {
      listener.journal.remove();
    }
    return end;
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
        listener.syncRejects();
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

  private Exit exit(End end, Loader loader) {
    return switch (end) {
      case TOO_MANY_REJECTED -> {
        terminal.say(
            "kv: more than "
                + bounds.rejects()
                + " "
                + plan.format().recordNoun()
                + "s are rejected; the last one: "
                + loader.lastRejection());
        terminal.say("    resume with a higher --max-rejects, or fix the cause and --restart");
        yield Exit.REFUSED;
      }
      case COMPLETE -> loader.progress().rejected() > 0 ? Exit.REFUSED : Exit.OK;
      default -> {
        terminal.say(
            checkpoint.isKept()
                ? "kv: stopped; run the same command again to resume"
                : "kv: stopped; load it again from the beginning, which is safe to repeat");
        yield Exit.UNAVAILABLE;
      }
    };
  }

  /** A listener that saves checkpoints and reports progress and rejected lines. */
  private final class Listener implements Loader.Events {
    private final FileChannel source;
    private final ProgressMeter meter;
    private final LoadJournal journal;
    private final LoadProgress begin;
    private final StopSignal stop;
    private long savedNanos = ticker.nanos();
    private boolean hasUnsyncedRejects;

    Listener(
        FileChannel source,
        ProgressMeter meter,
        LoadJournal journal,
        LoadProgress begin,
        StopSignal stop) {
      this.source = source;
      this.meter = meter;
      this.journal = journal;
      this.begin = begin;
      this.stop = stop;
    }

    @Override
    public void finished(Outcome outcome) {
      journal.append(outcome);
    }

    @Override
    public void rejected(LoadedLine line, String reason) throws IOException {
      String text = line.place() + ": " + reason;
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
        hasUnsyncedRejects = true;
      }
    }

    @Override
    public void tick(LoadProgress progress) throws IOException {
      if (ticker.nanos() - savedNanos >= CHECKPOINT_NANOS) {
        save(progress);
      }
      meter.show(progress.amount());
    }

    void summarize(Loader loader, End end, PrintStream out) {
      meter.close();
      var summary =
          new LoadSummary(
              end == End.COMPLETE,
              begin,
              loader.progress(),
              journal.counts(stop::asked),
              loader.unknown(),
              meter);
      if (summary.counts().isEmpty()) {
        terminal.warn("duplicate keys and expired rows are not counted: " + journal.problem());
      }
      if (choices.json()) {
        summary.printJson(out);
      } else {
        summary.printText(out, plan.format().recordNoun());
      }
      out.flush();
    }

    /** Syncs the rejected lines, which a load that resumes after them does not report again. */
    void syncRejects() throws IOException {
      Path file = choices.rejects();
      if (hasUnsyncedRejects && file != null && Files.isRegularFile(file)) {
        DurableFiles.sync(file);
      }
      hasUnsyncedRejects = false;
    }

    void save(LoadProgress progress) throws IOException {
      savedNanos = ticker.nanos();
      journal.sync();
      syncRejects();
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
