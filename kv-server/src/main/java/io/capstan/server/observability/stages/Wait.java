package io.capstan.server.observability.stages;

import io.capstan.v1.StageTime.Stage;

/** Something that a request can wait for, and that can say afterwards where the time went. */
@FunctionalInterface
public interface Wait {
  Wait QUEUE = of(Stage.STAGE_QUEUE);
  Wait LOG_SYNC = of(Stage.STAGE_LOG_SYNC);
  Wait APPLY = of(Stage.STAGE_APPLY);
  Wait READ = of(Stage.STAGE_READ);

  /** Adds the whole time between two past ticker readings to a breakdown. Must not block. */
  void explain(long fromNanos, long toNanos, Breakdown into);

  private static Wait of(Stage stage) {
    return (from, to, into) -> into.add(stage, to - from, "");
  }

  /** The wait for another node's response. */
  record Peer(String node) implements Wait {
    @Override
    public void explain(long fromNanos, long toNanos, Breakdown into) {
      into.add(Stage.STAGE_REPLICATION, toNanos - fromNanos, node);
    }
  }
}
