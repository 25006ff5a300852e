package io.capstan.server.frontend.rest.call;

import com.google.protobuf.ByteString;
import io.capstan.protocol.StageText;
import io.capstan.server.frontend.http.BodyBuffer;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetResult;
import io.capstan.v1.Quorum;
import io.capstan.v1.Receipt;
import io.capstan.v1.StageTime;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;

/** The JSON forms of rows and receipts. */
public final class Json {

  private static final int ESCAPE_BYTES = 6;

  private Json() {}

  /** Returns an object as one line, which ends with a newline. */
  public static ByteString line(JsonWriter.Fields fields) {
    return line(fields, new BodyBuffer());
  }

  private static ByteString line(JsonWriter.Fields fields, BodyBuffer bytes) {
    JsonWriter.writeLine(bytes, fields);
    return bytes.toByteString();
  }

  public static WebResponse response(int status, JsonWriter.Fields fields) {
    return response(status, fields, new BodyBuffer());
  }

  public static WebResponse response(int status, JsonWriter.Fields fields, BodyBuffer body) {
    return new WebResponse(status, Map.of("Content-Type", "application/json"), line(fields, body));
  }

  /** Returns an upper bound on the size of the string that {@link JsonWriter#bytes} writes. */
  public static long encodedSize(ByteString bytes) {
    if (!bytes.isValidUtf8()) {
      return (bytes.size() + 2L) / 3 * 4;
    }
    long size = 0;
    for (var each = bytes.iterator(); each.hasNext(); ) {
      int unit = Byte.toUnsignedInt(each.nextByte());
      size += unit < ' ' || unit == '"' || unit == '\\' ? ESCAPE_BYTES : 1;
    }
    return size;
  }

  public static void row(JsonWriter json, KeyForm form, ByteString key, GetResult row) {
    form.write(json, key).field("found", row.getFound());
    if (row.getFound()) {
      json.bytes("value", row.getValue());
      version(json, row.getVersion());
      expiry(json, row.getExpiresAtMillis());
    }
  }

  public static void version(JsonWriter json, ByteString version) {
    if (!version.isEmpty()) {
      json.field("version", Scalars.hex(version));
    }
  }

  public static void expiry(JsonWriter json, long millis) {
    if (millis != 0) {
      json.field("expires_at", Instant.ofEpochMilli(millis).toString());
    }
  }

  /** Writes the fields of a receipt. */
  public static void receipt(JsonWriter json, Receipt receipt) {
    json.field("level_asked", word(receipt.getLevelAsked()))
        .field("level_given", word(receipt.getLevelGiven()))
        .field("served_by", receipt.getServedBy())
        .field("by_leader", receipt.getByLeader())
        .field("path", word(receipt.getPath()))
        .array("replicas", receipt.getReplicasList())
        .field("replicas_needed", receipt.getReplicasNeeded())
        .array("hinted", receipt.getHintedList());
    if (!receipt.getServedIn().isEmpty()) {
      json.field("served_in", receipt.getServedIn()).array("regions", receipt.getRegionsList());
    }
    if (receipt.hasStalenessBoundMillis()) {
      json.field("staleness_bound_millis", receipt.getStalenessBoundMillis());
    }
    json.field("waited_micros", receipt.getWaitedMicros())
        .field("shard", receipt.getShard())
        .field("log_index", receipt.getLogIndex())
        .field("term", receipt.getTerm());
    if (receipt.getStagesCount() > 0) {
      json.objects("stages", receipt.getStagesList(), Json::stage);
    }
  }

  private static void stage(JsonWriter json, StageTime time) {
    json.field("stage", StageText.id(time.getStage()))
        .field("micros", time.getMicros())
        .fieldIf(!time.getWaitedFor().isEmpty(), "waited_for", time.getWaitedFor());
  }

  /** Returns a protocol constant's name in lower case without its prefix; empty for UNSPECIFIED. */
  public static String word(Enum<?> constant) {
    String name = constant.name().toLowerCase(Locale.ROOT);
    String word = name.endsWith("_unspecified") ? "" : name.substring(name.indexOf('_') + 1);
    return constant instanceof Quorum ? word.replace('_', '-') : word;
  }
}
