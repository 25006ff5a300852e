package io.capstan.server.frontend.console.playground;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetResult;
import io.capstan.v1.Outcome;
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

  void write(JsonWriter json) {
    json.field("asked", askedNode)
        .field("mode", mode)
        .array("holders", holders)
        .field("micros", micros)
        .base64("session", session.toByteArray());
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
      json.object("receipt", item -> Json.receipt(item, response.header().getReceipt()));
    }
  }

  private static void row(JsonWriter json, GetResult row) {
    json.field("found", row.getFound());
    if (row.getFound()) {
      boolean text = row.getValue().isValidUtf8();
      json.field(
              "value",
              text ? row.getValue().toStringUtf8() : TextFormat.escapeBytes(row.getValue()))
          .field("escaped", !text);
      version(json, row.getVersion());
    }
  }

  private static void written(JsonWriter json, ByteString version, boolean superseded) {
    json.field("superseded", superseded);
    version(json, version);
  }

  private static void version(JsonWriter json, ByteString version) {
    json.field("version", HexFormat.of().formatHex(version.toByteArray()));
  }
}
