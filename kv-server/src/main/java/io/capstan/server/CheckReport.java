package io.capstan.server;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.server.node.config.LoadedConfig.Effective;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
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
    StringWriter text = new StringWriter();
    try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
      json.writeStartObject();
      json.writeBooleanField("valid", failure.isEmpty());
      if (failure.isPresent()) {
        json.writeStringField("error", failure.get().message());
      }
      json.writeFieldName("warnings");
      json.writeArray(warnings.toArray(String[]::new), 0, warnings.size());
      writeSettings(json);
      json.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString();
  }

  private void writeSettings(JsonGenerator json) throws IOException {
    json.writeObjectFieldStart("settings");
    for (Effective setting : settings) {
      json.writeObjectFieldStart(setting.key());
      json.writeStringField("value", setting.value());
      json.writeStringField("source", setting.source());
      json.writeEndObject();
    }
    json.writeEndObject();
  }
}
