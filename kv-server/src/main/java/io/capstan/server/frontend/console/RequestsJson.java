package io.capstan.server.frontend.console;

import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.server.frontend.console.ClusterAnswers.Member;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.RequestSample;
import io.capstan.v1.RequestTotals;
import io.capstan.v1.RequestsWithin;
import java.io.IOException;

/** The JSON writer for each node's request counts, by keyspace and latency. */
final class RequestsJson {
  private RequestsJson() {}

  static void write(JsonGenerator json, ClusterAnswers answers) throws IOException {
    json.writeArrayFieldStart("nodes");
    for (Member member : answers.members()) {
      if (member.status().isPresent()) {
        json.writeStartObject();
        json.writeStringField("id", member.id());
        samples(json, member.status().get());
        json.writeEndObject();
      }
    }
    json.writeEndArray();
  }

  /** Writes a node's samples, oldest first, as the {@code requests} field of the current object. */
  static void samples(JsonGenerator json, GetNodeStatusResponse status) throws IOException {
    json.writeArrayFieldStart("requests");
    for (RequestSample sample : status.getRequestsList()) {
      json.writeStartObject();
      json.writeNumberField("uptime_millis", sample.getUptimeMillis());
      json.writeArrayFieldStart("keyspaces");
      for (RequestTotals totals : sample.getTotalsList()) {
        totals(json, totals);
      }
      json.writeEndArray();
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  private static void totals(JsonGenerator json, RequestTotals totals) throws IOException {
    json.writeStartObject();
    json.writeStringField("keyspace", totals.getKeyspace());
    json.writeNumberField("requests", totals.getRequests());
    json.writeArrayFieldStart("within_micros");
    for (RequestsWithin within : totals.getWithinList()) {
      json.writeStartArray();
      json.writeNumber(within.getMicros());
      json.writeNumber(within.getRequests());
      json.writeEndArray();
    }
    json.writeEndArray();
    json.writeEndObject();
  }
}
