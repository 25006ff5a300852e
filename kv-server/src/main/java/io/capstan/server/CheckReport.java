package io.capstan.server;

import io.capstan.server.config.LoadedConfig.Effective;
import io.capstan.util.JsonWriter;
import java.util.List;
import java.util.Optional;

/**
 * The result of {@code kv server --check}.
 *
 * @param settings the effective settings, or none if they could not be loaded
 */
record CheckReport(
    List<Effective> settings, List<String> warnings, Optional<StartupFailure> failure) {

  /** Returns a table of the settings. */
  String table() {
    String row = "%-32s %-28s %s\n";
    StringBuilder text = new StringBuilder(row.formatted("SETTING", "VALUE", "SOURCE"));
    for (Effective setting : settings) {
      String value = setting.value().isEmpty() ? "-" : setting.value();
      text.append(row.formatted(setting.key(), value, setting.source()));
    }
    return text.toString();
  }

  /** Returns the whole report as one line of JSON. */
  String json() {
    return JsonWriter.text(json ->
        json.field("valid", failure.isEmpty())
            .optional("error", failure.map(StartupFailure::message).orElse(null))
            .array("warnings", warnings)
            .object("settings", this::writeSettings));
  }

  private void writeSettings(JsonWriter json) {
    for (Effective setting : settings) {
      json.object(
          setting.key(),
          entry -> entry.field("value", setting.value()).field("source", setting.source()));
    }
  }
}
