package io.capstan.server.frontend.console.playground;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.frontend.rest.Json;
import io.capstan.v1.GetResult;
import io.capstan.v1.Outcome;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;

/**
 * The result of a row request, as shown in the console.
 *
 * @param askedNode this node's id
 * @param holders the nodes that hold a replica of the row
 * @param session the page's updated session token
 */
record LegacyRowResponse(
    String askedNode,
    String mode,
    List<String> holders,
    long micros,
    ByteString session,
    OperationResponse response) {

  void write(JsonGenerator json) throws IOException {
    json.writeStringField("asked", askedNode);
    json.writeStringField("mode", mode);
    Json.texts(json, "holders", holders);
    json.writeNumberField("micros", micros);
    json.writeBinaryField("session", session.toByteArray());
    Outcome outcome = response.outcome();
    switch (outcome.getKindCase()) {
      case GET -> row(json, outcome.getGet());
      case PUT -> written(json, outcome.getPut().getVersion(), outcome.getPut().getSuperseded());
      case DELETE ->
          written(json, outcome.getDelete().getVersion(), outcome.getDelete().getSuperseded());
      case ERROR -> Reply.error(json, outcome.getError());
      default -> throw new AssertionError("unexpected outcome kind " + outcome.getKindCase());
    }
    if (response.header().hasReceipt()) {
      json.writeObjectFieldStart("receipt");
      Json.receipt(json, response.header().getReceipt());
      json.writeEndObject();
    }
  }

  private static void row(JsonGenerator json, GetResult row) throws IOException {
    json.writeBooleanField("found", row.getFound());
    if (row.getFound()) {
      boolean text = row.getValue().isValidUtf8();
      json.writeStringField(
          "value", text ? row.getValue().toStringUtf8() : TextFormat.escapeBytes(row.getValue()));
      json.writeBooleanField("escaped", !text);
      version(json, row.getVersion());
    }
  }

  private static void written(JsonGenerator json, ByteString version, boolean superseded)
      throws IOException {
    json.writeBooleanField("superseded", superseded);
    version(json, version);
  }

  private static void version(JsonGenerator json, ByteString version) throws IOException {
    json.writeStringField("version", HexFormat.of().formatHex(version.toByteArray()));
  }
}
