package io.capstan.client.shell.bulk.export;

import io.capstan.client.Row;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.bulk.input.ByteWindow;
import io.capstan.client.shell.bulk.input.Dialect;
import io.capstan.client.shell.bulk.input.Format;
import io.capstan.client.shell.bulk.input.NormalizedInput;
import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.RecordReader;
import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.client.shell.bulk.mapping.Columns;
import io.capstan.client.shell.bulk.mapping.LoadPlan;
import io.capstan.client.shell.bulk.mapping.LoadedLine.RowToPut;
import io.capstan.client.shell.bulk.mapping.RowMaker;
import io.capstan.client.shell.output.Bytes;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A merge-style comparison of a keyspace with an export file, both in key order. Prints one line
 * per differing row, ignoring rows that have expired since the export. Not thread-safe.
 */
final class ExportVerifier implements RowWriter {
  /** The expiry tolerance. A load writes the remaining TTL, so put latency shifts the expiry. */
  static final Duration EXPIRY_SLACK = Duration.ofSeconds(10);

  private final RecordReader file;
  private final RowMaker maker;
  private final boolean expiries;
  private final InstantSource clock;
  private final Terminal terminal;
  private @Nullable RowToPut next;
  private long equal;
  private long different;

  /** Reads the first exported row. {@code expiries} is true if the export has expiry times. */
  private ExportVerifier(
      RecordReader file, RowMaker maker, boolean expiries, InstantSource clock, Terminal terminal)
      throws IOException {
    this.file = file;
    this.maker = maker;
    this.expiries = expiries;
    this.clock = clock;
    this.terminal = terminal;
    this.next = read();
  }

  /** Returns the plan for reading a file written by {@code kv export}. */
  static LoadPlan plan(Format format, Dialect dialect) {
    Columns columns =
        format == Format.JSONL
            ? new Columns(RowWriter.KEY, RowWriter.VALUE, Columns.By.AUTO)
            : new Columns("0", "1", Columns.By.AUTO);
    return new LoadPlan(format, dialect, false, columns, null, null);
  }

  /** Creates a comparison against an export that was opened as raw bytes. */
  static ExportVerifier with(
      NormalizedInput export, LoadPlan plan, InstantSource clock, Terminal terminal)
      throws IOException {
    Position start = export.start();
    var window = new ByteWindow(export.channel(), start.offset());
    var records = new RecordReader(window, plan.dialect(), start.line());
    boolean expiries = plan.format() == Format.JSONL;
    return new ExportVerifier(records, plan.rows(null), expiries, clock, terminal);
  }

  /** Compares one row with the export. Writes nothing to {@code out}. */
  @Override
  public void write(Row row, OutputStream out) throws IOException {
    skipTo(row.key());
    RowToPut expected = next;
    if (expected == null || !Arrays.equals(expected.key(), row.key())) {
      reportDifference("added", row.key());
      return;
    }
    if (!Arrays.equals(expected.value(), row.value())) {
      reportDifference("changed", row.key());
    } else if (expiries && !closeTo(expected.expiresAt(), row.expiresAt())) {
      reportDifference("expiry", row.key());
    } else {
      equal++;
    }
    next = read();
  }

  /** Reports the remaining exported rows as missing, and prints a summary. */
  Exit finish() throws IOException {
    skipTo(null);
    terminal.out().flush();
    terminal.say(
        different == 0
            ? String.format(Locale.ROOT, "equal: %,d rows", equal)
            : String.format(Locale.ROOT, "%,d rows differ, %,d are equal", different, equal));
    return different == 0 ? Exit.OK : Exit.REFUSED;
  }

  /** Reports unexpired exported rows as missing, up to {@code key} or, if null, to the end. */
  private void skipTo(byte @Nullable [] key) throws IOException {
    while (next != null && (key == null || Arrays.compareUnsigned(next.key(), key) < 0)) {
      Instant horizon = clock.instant().plus(EXPIRY_SLACK);
      if (next.expiresAt().filter(expiry -> !expiry.isAfter(horizon)).isEmpty()) {
        reportDifference("missing", next.key());
      }
      next = read();
    }
  }

  private void reportDifference(String how, byte[] key) {
    different++;
    terminal.out().println(how + "\t" + Bytes.printed(key));
  }

  private static boolean closeTo(Optional<Instant> expected, Optional<Instant> found) {
    if (expected.isEmpty() || found.isEmpty()) {
      return expected.isEmpty() && found.isEmpty();
    }
    return Duration.between(expected.get(), found.get()).abs().compareTo(EXPIRY_SLACK) <= 0;
  }

  private @Nullable RowToPut read() throws IOException {
    TextRecord record = file.next();
    while (record != null && maker.isBlank(record)) {
      record = file.next();
    }
    if (record == null) {
      return null;
    }
    if (!(maker.rowOf(record) instanceof RowToPut row)) {
      throw notAnExport(record, "has no row");
    }
    if (next != null && Arrays.compareUnsigned(row.key(), next.key()) <= 0) {
      throw notAnExport(record, "is not in key order");
    }
    return row;
  }

  private static CommandFailed notAnExport(TextRecord record, String why) {
    return CommandFailed.usage(
        "line " + record.line() + " " + why + ": the file was not written by kv export",
        "name an export with the same --format, --delimiter and --quote");
  }
}
