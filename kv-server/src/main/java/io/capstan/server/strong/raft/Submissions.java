package io.capstan.server.strong.raft;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The locally submitted entries that are awaiting a result.
 *
 * <p>Ratis 3.3.0 can lose a reply: if an entry finishes applying while its leader steps down, it is
 * removed from the pending requests, and the reply then fails on a closed resource. This class
 * therefore fails all waiters with OUTCOME_UNKNOWN once the step-down completes. Thread-safe.
 */
final class Submissions {
  private final long lineage;
  private final AtomicLong tickets = new AtomicLong();
  private final Map<Long, CompletableFuture<Object>> open = new ConcurrentHashMap<>();

  Submissions(long lineage) {
    this.lineage = lineage;
  }

  /** Runs a submission, registering it first so that a concurrent step-down cannot miss it. */
  CompletionStage<Object> watch(Supplier<CompletionStage<Object>> submit) {
    CompletableFuture<Object> outcome = new CompletableFuture<>();
    long ticket = tickets.incrementAndGet();
    open.put(ticket, outcome);
    submit
        .get()
        .whenComplete(
            (result, failure) -> {
              open.remove(ticket);
              if (failure != null) {
                outcome.completeExceptionally(SubmitOutcome.failure(lineage, failure));
              } else {
                outcome.complete(result);
              }
            });
    return outcome;
  }

  /** Fails all pending submissions with OUTCOME_UNKNOWN. Called when this replica stops leading. */
  void abandon() {
    CapstanException unknown =
        CapstanException.of(
            Failure.OUTCOME_UNKNOWN,
            "the leader of group " + lineage + " stepped down; the entry may still commit");
    open.values().forEach(outcome -> outcome.completeExceptionally(unknown));
    open.values().removeIf(CompletableFuture::isDone);
  }
}
