package io.capstan.protocol;

import io.capstan.v1.StageTime;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** The names of a request's stages, which the slow log, HTTP and {@code kv} share. */
public final class StageText {
  private StageText() {}

  /** Returns a stage's name in JSON, such as {@code lock_wait}. */
  public static String id(StageTime.Stage stage) {
    return switch (stage) {
      case STAGE_ADMISSION -> "admission";
      case STAGE_QUEUE -> "queue";
      case STAGE_LOCK_WAIT -> "lock_wait";
      case STAGE_LOG_SYNC -> "log_sync";
      case STAGE_REPLICATION -> "replication";
      case STAGE_APPLY -> "apply";
      case STAGE_READ -> "read";
      case STAGE_RESPONSE -> "response";
      case STAGE_UNSPECIFIED, UNRECOGNIZED -> "other";
    };
  }

  /** Returns a stage's name in text, such as {@code lock wait}. */
  public static String name(StageTime.Stage stage) {
    return id(stage).replace('_', ' ');
  }

  /** Lists stages, longest first, as in {@code replication 40.2 ms (n2, n3), log sync 1.1 ms}. */
  public static String of(List<StageTime> stages) {
    return stages.stream()
        .sorted(Comparator.comparingLong(StageTime::getMicros).reversed())
        .map(StageText::of)
        .collect(Collectors.joining(", "));
  }

  private static String of(StageTime time) {
    String waitedFor = time.getWaitedFor().isEmpty() ? "" : " (" + time.getWaitedFor() + ")";
    return name(time.getStage()) + " " + millis(time.getMicros()) + waitedFor;
  }

  /** Formats microseconds, as in {@code 40.2 ms}. */
  public static String millis(long micros) {
    return String.format(Locale.ROOT, "%.1f ms", micros / 1000.0);
  }
}
