package io.capstan.client.shell.data;

import io.capstan.client.Receipt;
import io.capstan.client.shell.output.Bytes;
import io.capstan.protocol.StageText;
import io.capstan.util.JsonWriter;
import io.capstan.v1.StageTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Text and JSON formatting of receipts for {@code --receipt}. */
public final class ReceiptText {
  private ReceiptText() {}

  /** Formats a receipt as three lines of text, and a fourth if the node has reported stages. */
  static List<String> lines(Receipt receipt) {
    List<String> lines = new ArrayList<>(guarantees(receipt));
    List<StageTime> stages = receipt.served().getStagesList();
    if (!stages.isEmpty()) {
      long micros = stages.stream().mapToLong(StageTime::getMicros).sum();
      lines.add(
          "         " + millis(micros) + " ms on the node: " + Bytes.visible(StageText.of(stages)));
    }
    return lines;
  }

  private static List<String> guarantees(Receipt receipt) {
    io.capstan.v1.Receipt served = receipt.served();
    return List.of(
        "receipt: asked "
            + level(served.getLevelAsked())
            + ", given "
            + level(served.getLevelGiven())
            + "; served by "
            + served.getServedBy()
            + role(served)
            + (served.getServedIn().isEmpty() ? "" : " in " + served.getServedIn())
            + " at "
            + receipt.nodeAddress(),
        "         "
            + path(served)
            + (served.getReplicasCount() == 0
                ? ""
                : "; based on " + String.join(", ", served.getReplicasList()))
            + (served.getRegionsCount() == 0
                ? ""
                : " in " + String.join(", ", served.getRegionsList()))
            + place(served),
        "         "
            + staleness(served)
            + "; waited "
            + millis(served.getWaitedMicros())
            + " ms; "
            + receipt.attempts()
            + (receipt.attempts() == 1 ? " attempt, " : " attempts, ")
            + millis(receipt.elapsed().toNanos() / 1000)
            + " ms");
  }

  private static String role(io.capstan.v1.Receipt served) {
    if (isQuorum(served)) {
      return "";
    }
    return served.getByLeader() ? " (leader)" : " (follower)";
  }

  private static String place(io.capstan.v1.Receipt served) {
    if (isQuorum(served)) {
      String hinted =
          served.getHintedCount() == 0
              ? ""
              : "; hinted handoff for " + String.join(", ", served.getHintedList());
      return " ("
          + served.getReplicasNeeded()
          + " needed)"
          + hinted
          + "; slice "
          + served.getShard()
          + ", epoch "
          + served.getEpoch();
    }
    return "; shard "
        + served.getShard()
        + ", epoch "
        + served.getEpoch()
        + ", log index "
        + served.getLogIndex()
        + ", term "
        + served.getTerm();
  }

  private static boolean isQuorum(io.capstan.v1.Receipt served) {
    return served.getPath() == io.capstan.v1.Receipt.Path.PATH_QUORUM;
  }

  /** Writes the receipt's fields into the caller's open JSON object. */
  public static void writeTo(JsonWriter json, Receipt receipt) {
    io.capstan.v1.Receipt served = receipt.served();
    json.field("level_asked", level(served.getLevelAsked()))
        .field("level_given", level(served.getLevelGiven()))
        .field("served_by", served.getServedBy())
        .field("address", receipt.nodeAddress())
        .field("by_leader", served.getByLeader())
        .field("path", name(served.getPath().name(), "PATH_"))
        .array("replicas", served.getReplicasList());
    if (isQuorum(served)) {
      json.field("replicas_needed", served.getReplicasNeeded())
          .array("hinted", served.getHintedList());
    }
    if (!served.getServedIn().isEmpty()) {
      json.field("served_in", served.getServedIn()).array("regions", served.getRegionsList());
    }
    json.field("shard", served.getShard())
        .field("epoch", served.getEpoch())
        .field("log_index", served.getLogIndex())
        .field("term", served.getTerm())
        .field("version", Bytes.hex(served.getVersion().toByteArray()));
    if (served.hasStalenessBoundMillis()) {
      json.field("staleness_bound_millis", served.getStalenessBoundMillis());
    }
    json.field("waited_micros", served.getWaitedMicros())
        .field("attempts", receipt.attempts())
        .field("elapsed_micros", receipt.elapsed().toNanos() / 1000);
    if (served.getStagesCount() > 0) {
      writeStages(json, served.getStagesList());
    }
  }

  /** Writes the field {@code stages} into the caller's open JSON object. */
  public static void writeStages(JsonWriter json, List<StageTime> stages) {
    json.objects(
        "stages",
        stages,
        (out, time) ->
            out.field("stage", StageText.id(time.getStage()))
                .field("micros", time.getMicros())
                .fieldIf(!time.getWaitedFor().isEmpty(), "waited_for", time.getWaitedFor()));
  }

  private static String path(io.capstan.v1.Receipt served) {
    return switch (served.getPath()) {
      case PATH_LOG -> "an entry of the log";
      case PATH_TERM_CHECK ->
          served.getByLeader()
              ? "the leader's rows, its term confirmed by a majority"
              : "the replica's rows, as recent as the confirmed leader's";
      case PATH_LOCAL -> "the replica's own rows";
      case PATH_QUORUM -> "a quorum of replicas";
      default -> "unknown path";
    };
  }

  private static String staleness(io.capstan.v1.Receipt served) {
    return served.hasStalenessBoundMillis()
        ? "at most " + served.getStalenessBoundMillis() + " ms stale"
        : "no bound on staleness";
  }

  private static String level(io.capstan.v1.Level level) {
    return level == io.capstan.v1.Level.LEVEL_UNSPECIFIED ? "-" : name(level.name(), "LEVEL_");
  }

  private static String name(String constant, String prefix) {
    return constant.startsWith(prefix) ? constant.substring(prefix.length()) : constant;
  }

  private static String millis(long micros) {
    return String.format(Locale.ROOT, "%.1f", micros / 1000.0);
  }
}
