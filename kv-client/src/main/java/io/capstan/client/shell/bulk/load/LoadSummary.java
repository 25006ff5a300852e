package io.capstan.client.shell.bulk.load;

import io.capstan.client.shell.bulk.ProgressMeter;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.Locale;
import java.util.Optional;

/**
 * The result of a load, including the runs that it resumed. Every loaded row is either stored,
 * overwritten, superseded or expired.
 *
 * @param unknown the rows that this run sent beyond its checkpoint
 */
record LoadSummary(
    boolean complete,
    LoadProgress begin,
    LoadProgress done,
    Optional<LoadJournal.Counts> counts,
    long unknown,
    ProgressMeter meter) {

  void printJson(PrintStream out) {
    JsonWriter.print(
        out,
        fields ->
            fields
                .field("complete", complete)
                .field("loaded", done.loaded())
                .field("superseded", done.superseded())
                .field("rejected", done.rejected())
                .field("loaded_by_earlier_runs", begin.loaded())
                .field("seconds", Math.round(meter.seconds() * 1000) / 1000.0)
                .field("rows_per_second", Math.round(meter.rowsPerSecond(done.amount())))
                .scalar("stored", counts.map(LoadJournal.Counts::stored).orElse(null))
                .scalar("overwritten", counts.map(this::overwritten).orElse(null))
                .scalar("expired", counts.map(LoadJournal.Counts::expired).orElse(null))
                .scalar("skipped", counts.map(LoadJournal.Counts::skipped).orElse(null))
                .field("unknown", unknown));
  }

  void printText(PrintStream out, String recordNoun) {
    out.printf(
        Locale.ROOT,
        "%,d rows loaded%s, %,d %ss rejected%s%s, in %.1f s (%s)%n",
        done.loaded(),
        clause(done.superseded(), "of them superseded by later writes"),
        done.rejected(),
        recordNoun,
        clause(begin.loaded(), "of the rows by earlier runs"),
        clause(unknown, "more rows sent that may be stored"),
        meter.seconds(),
        meter.rates(done.amount()));
    counts
        .filter(known -> known.stored() < done.loaded() || known.skipped() > 0)
        .ifPresent(known ->
            out.printf(
                Locale.ROOT,
                "%,d rows stored%s%s%s%n",
                known.stored(),
                clause(
                    overwritten(known),
                    "overwritten by a later " + recordNoun + " with the same key"),
                clause(known.expired(), "already expired"),
                clause(known.skipped(), "blank lines skipped")));
  }

  private long overwritten(LoadJournal.Counts known) {
    return done.loaded() - done.superseded() - known.expired() - known.stored();
  }

  private static String clause(long count, String text) {
    return count == 0 ? "" : String.format(Locale.ROOT, ", %,d %s", count, text);
  }
}
