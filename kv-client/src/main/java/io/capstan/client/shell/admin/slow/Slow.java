package io.capstan.client.shell.admin.slow;

import io.capstan.client.shell.data.ReceiptText;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Table;
import io.capstan.protocol.StageText;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Level;
import io.capstan.v1.SlowRequest;
import io.capstan.v1.StageTime;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** A slow request, and the node that served it. */
record Slow(String node, SlowRequest request) {
  private static final Comparator<Slow> OLDEST_FIRST = Comparator.comparingLong(Slow::timeMillis);
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final int KEY_CHARACTERS_MAX = 40;

  long timeMillis() {
    return request.getTimeMillis();
  }

  /** Returns the operation and its keyspaces, as in {@code scan in reports}. */
  String kind() {
    return Bytes.visible(
        request.getOperation() + (request.getKeyspacesCount() == 0 ? "" : " in " + keyspaces()));
  }

  /**
   * Chooses at most {@code limit} requests, oldest first. The kinds take turns, each with its
   * latest, so that a frequent kind does not hide a rare one.
   */
  static List<Slow> choose(List<Slow> all, int limit) {
    Map<String, Integer> seen = new HashMap<>();
    Map<Integer, List<Slow>> turns = new TreeMap<>();
    for (Slow each : all.stream().sorted(OLDEST_FIRST.reversed()).toList()) {
      int turn = seen.merge(each.kind(), 1, Integer::sum);
      turns.computeIfAbsent(turn, unused -> new ArrayList<>()).add(each);
    }
    return turns.values().stream().flatMap(List::stream).limit(limit).sorted(OLDEST_FIRST).toList();
  }

  static Table table(List<Slow> requests) {
    var table =
        new Table(
            "UTC", "NODE", "REQUEST", "LEVEL", "KEY", "USER", "ROWS", "BYTES", "TOOK", "MOSTLY IN");
    requests.forEach(each -> each.addTo(table));
    return table;
  }

  private void addTo(Table table) {
    List<StageTime> major =
        request.getStagesList().stream()
            .filter(stage -> stage.getMicros() * 10 >= request.getMicros())
            .toList();
    String failure = request.getError().isEmpty() ? "" : "; failed with " + request.getError();
    table.row(
        TIME.format(Instant.ofEpochMilli(timeMillis())),
        node,
        kind(),
        orDash(level()),
        orDash(key()),
        orDash(Bytes.visible(request.getUser())),
        failure.isEmpty() ? String.format(Locale.ROOT, "%,d", request.getRows()) : "-",
        ByteSizes.text(request.getBytes()),
        StageText.millis(request.getMicros()),
        Bytes.visible(StageText.of(major) + failure));
  }

  /** Returns the key's first characters, or an empty string if the node has not revealed it. */
  String key() {
    String key = Bytes.visible(request.getKey().toByteArray());
    return key.codePointCount(0, key.length()) <= KEY_CHARACTERS_MAX
        ? key
        : key.substring(0, key.offsetByCodePoints(0, KEY_CHARACTERS_MAX)) + "...";
  }

  private String keyspaces() {
    return String.join(",", request.getKeyspacesList());
  }

  private String level() {
    Level level = request.getLevel();
    return level == Level.LEVEL_UNSPECIFIED || level == Level.UNRECOGNIZED
        ? ""
        : level.name().substring("LEVEL_".length()).toLowerCase(Locale.ROOT);
  }

  private static String orDash(String text) {
    return text.isEmpty() ? "-" : text;
  }

  void writeTo(JsonWriter json) {
    json.field("time", Instant.ofEpochMilli(timeMillis()).toString())
        .field("node", node)
        .field("operation", request.getOperation())
        .array("keyspaces", request.getKeyspacesList())
        .fieldIf(!level().isEmpty(), "level", level());
    if (request.hasKey()) {
      json.bytes("key", request.getKey());
    }
    json.fieldIf(!request.getUser().isEmpty(), "user", request.getUser())
        .field("rows", request.getRows())
        .field("bytes", request.getBytes())
        .field("micros", request.getMicros())
        .fieldIf(!request.getError().isEmpty(), "error", request.getError());
    ReceiptText.writeStages(json, request.getStagesList());
  }
}
