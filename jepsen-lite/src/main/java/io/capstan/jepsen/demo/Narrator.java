package io.capstan.jepsen.demo;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Table;
import io.capstan.runtime.Ticker;
import io.capstan.util.JsonWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * The demo's output. It prints each observation as it happens, as text or JSON lines, and finally
 * the table and any unmet expectations. Confined to one thread.
 */
final class Narrator {
  private final Terminal terminal;
  private final boolean json;
  private final Ticker ticker = Ticker.system();
  private final long begun = ticker.nanos();
  private final List<Observation> observations = new ArrayList<>();

  Narrator(Terminal terminal, boolean json) {
    this.terminal = terminal;
    this.json = json;
  }

  /** Prints a line of commentary, unless the output is JSON. */
  void note(String line) {
    if (!json) {
      Text.wrap(line).forEach(terminal.out()::println);
      terminal.out().flush();
    }
  }

  /** Prints a table after an empty line, unless the output is JSON. */
  void show(Table table) {
    note("");
    if (!json) {
      table.print(terminal.out());
      terminal.out().flush();
    }
  }

  /** Prints a line on standard error. Thread-safe. */
  void say(String line) {
    Text.wrap(line).forEach(terminal::say);
  }

  void begin(int act, String title) {
    note("");
    note(act + ". " + title);
  }

  void saw(Observation seen) {
    observations.add(seen);
    if (!seen.line().isEmpty()) {
      note("  " + seen.line());
    }
    seen.contradiction().ifPresent(what -> note("  UNEXPECTED: " + what));
    if (json) {
      JsonWriter.print(terminal.out(), fields -> writeTo(fields, seen));
      terminal.out().flush();
    }
  }

  private void writeTo(JsonWriter json, Observation seen) {
    json.field("at_millis", (ticker.nanos() - begun) / 1_000_000).field("act", seen.act());
    seen.writeTo(json);
    if (seen.contradiction().isPresent()) {
      json.field("did_not_happen", seen.contradiction().get());
    }
  }

  void explain(Stage stage) {
    Explanations.of(stage, summary()).forEach(line -> note("  > " + line));
  }

  Summary summary() {
    return new Summary(observations);
  }

  boolean isContradicted() {
    return !summary().contradictions().isEmpty();
  }

  /** Prints the tables and the unmet expectations, and returns the command's exit status. */
  Exit close() {
    note("");
    RegionalTable.CAPTION.forEach(this::note);
    show(new RegionalTable(summary().all(RegionalMeasurement.class).toList()).table());
    if (summary().all(RequestObservation.class).findAny().isPresent()) {
      var tradeOff = new TradeOffTable(summary());
      note("");
      tradeOff.caption().forEach(this::note);
      show(tradeOff.table());
    }
    List<String> missing = summary().contradictions();
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields -> fields.object("summary", inner -> writeSummary(inner, summary())));
    }
    missing.forEach(what -> say("kv: unexpected result: " + what));
    return missing.isEmpty() ? Exit.OK : Exit.REFUSED;
  }

  private static void writeSummary(JsonWriter json, Summary summary) {
    json.field("as_expected", summary.contradictions().isEmpty())
        .array("did_not_happen", summary.contradictions())
        .objects(
            "table",
            List.of(DemoRequest.values()),
            (row, request) -> writeRow(row, summary, request));
  }

  private static void writeRow(JsonWriter json, Summary summary, DemoRequest request) {
    json.field("keyspace_mode", request.keyspace().modeName()).field("request", request.jsonName());
    for (Stage stage : Stage.values()) {
      json.field(stage.column(), summary.cell(request, stage));
    }
    json.field("guarantee", request.guarantee());
    summary.measurement(request).ifPresent(measured -> measured.writeFiguresTo(json));
  }
}
