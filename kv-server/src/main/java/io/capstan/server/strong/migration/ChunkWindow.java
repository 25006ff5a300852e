package io.capstan.server.strong.migration;

import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.migration.MigrationRun;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The chunks that a distant target has yet to acknowledge. The target refuses a chunk that has
 * overtaken another, which is then sent again in order. Confined to the driver's thread.
 */
final class ChunkWindow {
  private static final int CHUNKS_MAX = 8;
  private static final long NANOS_PER_CHUNK = TimeUnit.MILLISECONDS.toNanos(20);

  private final MigrationDriver.Environment environment;
  private final int target;
  private final Queue<Sent> inFlight = new ArrayDeque<>();

  private record Sent(MigrationStep step, Supplier<WriteOutcome> outcome) {}

  ChunkWindow(MigrationDriver.Environment environment, int target) {
    this.environment = environment;
    this.target = target;
  }

  /** Returns the number of chunks per round trip, which is 1 on a LAN. */
  int size() {
    return (int) Math.min(CHUNKS_MAX, 1 + environment.roundTripNanos() / NANOS_PER_CHUNK);
  }

  /** Sends a chunk, and blocks until there is room for another. */
  void send(MigrationStep step) {
    inFlight.add(new Sent(step, environment.start(target, step)));
    while (inFlight.size() >= size()) {
      if (!awaitOldest()) {
        drain(); // The target has probably refused the later ones too.
      }
    }
  }

  /** Blocks until the target has applied all chunks. */
  void drain() {
    while (!inFlight.isEmpty()) {
      var unused = awaitOldest();
    }
  }

  /** Returns false if the chunk had to be sent again. */
  private boolean awaitOldest() {
    Sent oldest = inFlight.remove();
    boolean applied = oldest.outcome.get().getApplied();
    if (!applied && !environment.write(target, oldest.step).getApplied()) {
      throw MigrationDriver.superseded(target, MigrationRun.Stage.COPY);
    }
    return applied;
  }
}
