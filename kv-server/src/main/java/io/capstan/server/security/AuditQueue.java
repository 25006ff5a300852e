package io.capstan.server.security;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.observability.logging.Audit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** The actions that wait for the audit log, without occupying a thread each. Thread-safe. */
final class AuditQueue {
  static final int WAITING_MAX = 1024;

  private final Semaphore slots = new Semaphore(WAITING_MAX);
  private final Executor writer;

  AuditQueue(Executor writer) {
    this.writer = writer;
  }

  /** Records an action, starts its work on {@code executor}, and records the outcome. */
  <R> CompletionStage<R> run(
      Supplier<Audit.Action> record, Executor executor, Supplier<CompletionStage<R>> work) {
    if (!slots.tryAcquire()) {
      throw CapstanException.of(
          Failure.OVERLOADED,
          "too many actions are waiting for this node's audit log; check its disk");
    }
    return CompletableFuture.supplyAsync(record, writer)
        .whenComplete((action, failure) -> slots.release())
        .thenComposeAsync(
            action ->
                CompletableFuture.completedFuture(work)
                    .thenCompose(Supplier::get)
                    .whenCompleteAsync((result, failure) -> action.ended(failure), writer),
            executor);
  }
}
