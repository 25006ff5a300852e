package io.capstan.sim.conversion;

import io.capstan.log.v1.Batch;
import io.capstan.server.cluster.conversion.ConversionSource;
import io.capstan.server.cluster.conversion.ConversionTarget;
import io.capstan.server.cluster.conversion.CopiedRow;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.node.Substitutes;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.sim.strong.cluster.Host;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The hooks that report the steps of one process's driver. After a step, the driver continues in a
 * new task, so that a crash or a pause at that step precedes whatever it would do next.
 */
record DriverWatch(Host host, SimulatedProcess process, Triggers triggers) implements Substitutes {
  @Override
  public ConversionSource conversionSource(ConversionSource own) {
    return new ConversionSource() {
      private boolean isFenced;

      @Override
      public CompletionStage<Batch> next() {
        boolean mayBeLast = isFenced;
        return own.next()
            .thenCompose(batch ->
                mayBeLast && batch.caughtUp()
                    ? after(ConversionStep.LAST_BATCH).thenApply(done -> batch)
                    : CompletableFuture.completedFuture(batch));
      }

      @Override
      public CompletionStage<?> fence(ClusterState paused) {
        return after(ConversionStep.CONFIRMED)
            .thenCompose(done -> own.fence(paused).thenRun(() -> isFenced = true))
            .thenCompose(done -> after(ConversionStep.FENCED));
      }

      @Override
      public long latestVersion() {
        return own.latestVersion();
      }
    };
  }

  @Override
  public ConversionTarget conversionTarget(ConversionTarget own) {
    return new ConversionTarget() {
      @Override
      public CompletionStage<?> write(List<CopiedRow> rows) {
        return own.write(rows).thenCompose(done -> after(ConversionStep.MID_COPY));
      }

      @Override
      public CompletionStage<?> settle() {
        return own.settle();
      }

      @Override
      public CompletionStage<?> seal(long versionFloor) {
        return own.seal(versionFloor).thenCompose(done -> after(ConversionStep.SEALED));
      }
    };
  }

  private CompletionStage<Void> after(ConversionStep step) {
    triggers.reached(step, host);
    return CompletableFuture.runAsync(() -> {}, process);
  }
}
