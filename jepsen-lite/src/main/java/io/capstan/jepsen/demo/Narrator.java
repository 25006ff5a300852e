package io.capstan.jepsen.demo;

import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Json;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The demo's output. It prints each observation as it happens, as text or JSON lines, and finally
 * whether all expectations were met. Confined to one thread.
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

  boolean isForPeople() {
    return !json;
  }

  /** Prints a line of commentary, unless the output is JSON. */
  void note(String line) {
    if (!json) {
      terminal.out().println(line);
      terminal.out().flush();
    }
  }

  void begin(int act, String title) {
    note("");
    note(act + ". " + title);
  }

  void saw(Observation seen) {
    observations.add(seen);
    double seconds = (ticker.nanos() - begun) / 1e9;
    note(String.format(Locale.ROOT, "%6.1f s  %s", seconds, seen.line()));
    seen.contradiction().ifPresent(what -> note("          UNEXPECTED: " + what));
    if (json) {
      Json.print(terminal.out(), fields -> writeTo(fields, seen, seconds));
      terminal.out().flush();
    }
  }

  private static void writeTo(JsonGenerator json, Observation seen, double seconds)
      throws IOException {
    json.writeNumberField("at_millis", Math.round(seconds * 1_000));
    json.writeNumberField("act", seen.act());
    seen.writeTo(json);
    if (seen.contradiction().isPresent()) {
      json.writeStringField("did_not_happen", seen.contradiction().get());
    }
  }

  void explain(Stage stage) {
    Explanations.of(stage, summary()).forEach(line -> note("        > " + line));
  }

  Summary summary() {
    return new Summary(observations);
  }

  boolean isContradicted() {
    return !summary().contradictions().isEmpty();
  }

  /** Prints the summary table, unless the output is JSON. */
  void table() {
    note("");
    if (!json) {
      summary().table().print(terminal.out());
      terminal.out().flush();
    }
  }

  /** Prints the unmet expectations and returns the command's exit status. */
  Exit close() {
    List<String> missing = summary().contradictions();
    if (json) {
      Json.print(terminal.out(), fields -> writeTo(fields, summary()));
    }
    missing.forEach(what -> terminal.say("kv: unexpected result: " + what));
    return missing.isEmpty() ? Exit.OK : Exit.REFUSED;
  }

  private static void writeTo(JsonGenerator json, Summary summary) throws IOException {
    json.writeObjectFieldStart("summary");
    json.writeBooleanField("as_expected", summary.contradictions().isEmpty());
    json.writeArrayFieldStart("did_not_happen");
    for (String what : summary.contradictions()) {
      json.writeString(what);
    }
    json.writeEndArray();
    json.writeArrayFieldStart("table");
    for (DemoRequest request : DemoRequest.values()) {
      json.writeStartObject();
      json.writeStringField("keyspace_mode", request.mode());
      json.writeStringField("request", request.label());
      for (Stage stage : Stage.values()) {
        json.writeStringField(stage.column(), summary.cell(request, stage));
      }
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
  }
}
