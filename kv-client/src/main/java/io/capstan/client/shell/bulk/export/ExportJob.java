package io.capstan.client.shell.bulk.export;

import io.capstan.client.Row;
import io.capstan.client.ScanPage;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.bulk.ProgressMeter;
import io.capstan.client.shell.bulk.ProgressMeter.Amount;
import io.capstan.client.shell.bulk.input.Streams;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A single run of {@code kv export}, with or without {@code --verify}. Not thread-safe. */
final class ExportJob {
  private static final int BUFFER_BYTES = 1 << 16;

  private final Terminal terminal;
  private final Pages pages;
  private final ProgressMeter meter;
  private final RowWriter writer;
  private Amount done = Amount.NOTHING;
  private boolean complete;

  ExportJob(Terminal terminal, Pages pages, ProgressMeter meter, RowWriter writer) {
    this.terminal = terminal;
    this.pages = pages;
    this.meter = meter;
    this.writer = writer;
  }

  /** Writes the rows to standard output, a device or a file. */
  Exit to(@Nullable Path path) throws InterruptedException {
    if (path == null || Streams.isStandardOutput(path)) {
      return toStandardOutput();
    }
    if (Streams.isDevice(path)) {
      return toDevice(path);
    }
    if (Files.isDirectory(path) || Streams.isOpenElsewhere(path)) {
      throw CommandFailed.usage(
          path + " cannot be replaced", "leave it out, and send standard output there");
    }
    return toFile(path);
  }

  /** Feeds all rows to the comparison and returns its result. */
  Exit compare(ExportVerifier comparison) throws IOException, InterruptedException {
    write(OutputStream.nullOutputStream());
    meter.close();
    return complete ? comparison.finish() : stopped();
  }

  private Exit toDevice(Path path) throws InterruptedException {
    try (var stream = new BufferedOutputStream(Files.newOutputStream(path), BUFFER_BYTES)) {
      write(stream);
    } catch (IOException e) {
      meter.say("kv: cannot write to " + path + ": " + e.getMessage());
      terminal.say("    check the program that reads from it");
      return Exit.OUTPUT_LOST;
    }
    return complete ? finished() : stopped();
  }

  private Exit toFile(Path path) throws InterruptedException {
    try (var target = new ExportFile(path)) {
      write(target.stream());
      if (complete) {
        target.commit();
      }
    } catch (ClosedByInterruptException e) {
      throw new InterruptedException("interrupted while writing the export");
    } catch (IOException e) {
      meter.say("kv: cannot write " + path + ": " + e);
      terminal.say("    the partial file was removed; free disk space, or choose another path");
      return Exit.OUTPUT_LOST;
    }
    return complete ? finished() : stopped();
  }

  /** Writes to standard output. Write failures are detected and reported by {@code Kv.run}. */
  private Exit toStandardOutput() throws InterruptedException {
    try {
      write(terminal.out());
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected exception from a PrintStream", e);
    }
    if (terminal.out().failure().isPresent()) {
      return Exit.OK;
    }
    return complete ? finished() : stopped();
  }

  private void write(OutputStream out) throws IOException, InterruptedException {
    boolean rowsOnTheTerminal = out == terminal.out() && terminal.interactive().out();
    ScanPage page = pages.next();
    while (page != null && !complete && !terminal.out().checkError()) {
      long bytes = done.bytes();
      for (Row row : page.rows()) {
        writer.write(row, out);
        bytes += row.key().length + row.value().length;
      }
      done = new Amount(done.rows() + page.rows().size(), bytes);
      complete = page.last();
      if (!rowsOnTheTerminal) {
        meter.show(done);
      }
      page = complete ? page : pages.next();
    }
  }

  private Exit finished() {
    meter.close();
    String warning = writer.warning();
    if (!warning.isEmpty()) {
      terminal.warn(warning);
    }
    terminal.say(
        String.format(
            Locale.ROOT,
            "%,d rows exported in %.1f s (%s)",
            done.rows(),
            meter.seconds(),
            meter.rates(done)));
    return Exit.OK;
  }

  private Exit stopped() {
    meter.say(String.format(Locale.ROOT, "kv: stopped after %,d rows; run it again", done.rows()));
    return Exit.UNAVAILABLE;
  }
}
