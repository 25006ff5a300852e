package io.capstan.server.admin.playground;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.capstan.server.coordinator.Response;
import io.capstan.v1.GetResult;
import io.capstan.v1.Outcome;
import io.capstan.v1.Receipt;
import java.io.IOException;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;

/**
 * The result of a row request, as shown in the console.
 *
 * @param askedNode this node's id
 * @param holders the nodes that hold a replica of the row
 * @param session the page's updated session token
 */
record RowAnswer(
    String askedNode,
    String mode,
    List<String> holders,
    long micros,
    ByteString session,
    Response response) {

  void write(JsonGenerator json) throws IOException {
    json.writeStringField("asked", askedNode);
    json.writeStringField("mode", mode);
    texts(json, "holders", holders);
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
      receipt(json, response.header().getReceipt());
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

  private static void receipt(JsonGenerator json, Receipt receipt) throws IOException {
    json.writeObjectFieldStart("receipt");
    json.writeStringField("level_asked", word(receipt.getLevelAsked(), "LEVEL_"));
    json.writeStringField("level_given", word(receipt.getLevelGiven(), "LEVEL_"));
    json.writeStringField("served_by", receipt.getServedBy());
    json.writeBooleanField("by_leader", receipt.getByLeader());
    json.writeStringField("path", word(receipt.getPath(), "PATH_"));
    texts(json, "replicas", receipt.getReplicasList());
    json.writeNumberField("replicas_needed", receipt.getReplicasNeeded());
    texts(json, "hinted", receipt.getHintedList());
    if (receipt.hasStalenessBoundMillis()) {
      json.writeNumberField("staleness_bound_millis", receipt.getStalenessBoundMillis());
    }
    json.writeNumberField("waited_micros", receipt.getWaitedMicros());
    json.writeNumberField("shard", receipt.getShard());
    json.writeNumberField("log_index", receipt.getLogIndex());
    json.writeNumberField("term", receipt.getTerm());
    json.writeEndObject();
  }

  private static void version(JsonGenerator json, ByteString version) throws IOException {
    json.writeStringField("version", HexFormat.of().formatHex(version.toByteArray()));
  }

  static void texts(JsonGenerator json, String name, Collection<String> texts) throws IOException {
    json.writeArrayFieldStart(name);
    for (String text : texts) {
      json.writeString(text);
    }
    json.writeEndArray();
  }

  /** Returns a constant's name in lower case without its prefix; empty for UNSPECIFIED. */
  static String word(Enum<?> constant, String prefix) {
    String word = constant.name().substring(prefix.length()).toLowerCase(Locale.ROOT);
    return word.equals("unspecified") ? "" : word;
  }
}
