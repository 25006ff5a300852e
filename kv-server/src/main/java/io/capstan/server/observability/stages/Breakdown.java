package io.capstan.server.observability.stages;

import com.google.protobuf.ByteString;
import io.capstan.v1.StageTime;
import io.capstan.v1.StageTime.Stage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The sum of a request's time by stage. Not thread-safe. */
public final class Breakdown {
  private static final Stage[] STAGES = Stage.values();
  private static final long NANOS_PER_MICRO = 1000;

  private final List<Share> shares = new ArrayList<>();
  private @Nullable Row contended;
  private long contendedNanos;

  /** A row that another request had locked. */
  public record Row(int keyspaceIncarnation, ByteString key) {}

  private static final class Share {
    final Stage stage;
    final String waitedFor;
    long nanos;

    Share(Stage stage, String waitedFor, long nanos) {
      this.stage = stage;
      this.waitedFor = waitedFor;
      this.nanos = nanos;
    }
  }

  /** Adds time to a stage. {@code waitedFor} may be empty, and must not contain a key or user. */
  public void add(Stage stage, long nanos, String waitedFor) {
    if (nanos <= 0) {
      return;
    }
    for (Share share : shares) {
      if (share.stage == stage && share.waitedFor.equals(waitedFor)) {
        share.nanos += nanos;
        return;
      }
    }
    shares.add(new Share(stage, waitedFor, nanos));
  }

  /** Notes the row of a lock wait, without adding its time. */
  public void noteContended(Row row, long nanos) {
    if (nanos > contendedNanos) {
      contended = row;
      contendedNanos = nanos;
    }
  }

  /** Returns the row of the longest lock wait, or null if there was none. */
  public @Nullable Row contended() {
    return contended;
  }

  /** Returns the time in one stage. */
  public long nanos(Stage stage) {
    long nanos = 0;
    for (Share share : shares) {
      nanos += share.stage == stage ? share.nanos : 0;
    }
    return nanos;
  }

  /**
   * Returns the stages that took time, each with the party that it waited for the longest. They are
   * rounded so that they add up to the total in whole microseconds.
   */
  public List<StageTime> stages() {
    List<StageTime> stages = new ArrayList<>();
    long nanos = 0;
    for (Stage stage : STAGES) {
      long before = nanos / NANOS_PER_MICRO;
      Share longest = null;
      for (Share share : shares) {
        if (share.stage == stage) {
          nanos += share.nanos;
          longest = longest == null || share.nanos > longest.nanos ? share : longest;
        }
      }
      long micros = nanos / NANOS_PER_MICRO - before;
      if (longest != null && micros > 0) {
        stages.add(
            StageTime.newBuilder()
                .setStage(stage)
                .setMicros(micros)
                .setWaitedFor(longest.waitedFor)
                .build());
      }
    }
    return stages;
  }
}
