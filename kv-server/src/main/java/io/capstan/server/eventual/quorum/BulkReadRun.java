package io.capstan.server.eventual.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.server.core.quorum.PageEffect;
import io.capstan.server.core.quorum.PageQuorum;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An in-flight quorum read of several rows, such as a scan page. It collects one response per node
 * and repairs nothing. Thread-safe.
 */
final class BulkReadRun<T> extends QuorumRun<PageEffect> {
  private final Function<Replica, CompletionStage<T>> request;
  private final ToLongFunction<T> footprint;
  private final ReadOutcome<Map<String, T>> result = new ReadOutcome<>();
  // Guarded by this.
  private final PageQuorum quorum;
  private final Map<String, T> pages = new TreeMap<>();
  private @Nullable CapstanException permanentFailure;
  private List<PageEffect> postponed = List.of();

  BulkReadRun(
      QuorumOperations owner,
      Function<Replica, CompletionStage<T>> request,
      ToLongFunction<T> footprint,
      PageQuorum quorum,
      long deadlineNanos) {
    super(owner, deadlineNanos);
    this.request = request;
    this.footprint = footprint;
    this.quorum = quorum;
  }

  CompletionStage<Map<String, T>> result() {
    return result.stage();
  }

  void begin() {
    step(quorum::begin);
  }

  /** Starts a read whose first node has already been asked. */
  void beginAfter(String node, CompletionStage<T> response) {
    step(() -> beginWithout(node));
    await(node, response);
  }

  /** Starts a read that asks further nodes once the first has responded, or a hedge is due. */
  void beginWithOne(String node, CompletionStage<T> response) {
    synchronized (this) {
      postponed = beginWithout(node);
    }
    await(node, response);
    Futures.onCompletion(response, (page, failure) -> step(this::takePostponed));
  }

  private List<PageEffect> beginWithout(String node) {
    PageEffect sent = new PageEffect.Ask(node);
    return quorum.begin().stream().filter(effect -> !effect.equals(sent)).toList();
  }

  private List<PageEffect> takePostponed() {
    List<PageEffect> taken = quorum.isOver() ? List.of() : postponed;
    postponed = List.of();
    return taken;
  }

  @Override
  boolean isOver() {
    return quorum.isOver();
  }

  @Override
  List<PageEffect> expired() {
    return quorum.expired();
  }

  @Override
  List<PageEffect> hedge() {
    return Stream.concat(takePostponed().stream(), quorum.hedge().stream()).toList();
  }

  @Override
  void execute(PageEffect effect) {
    if (effect instanceof PageEffect.Ask ask) {
      await(ask.node(), ask(ask.node(), request));
    } else if (effect instanceof PageEffect.Answer answer) {
      result.complete(pages(answer));
    } else if (effect instanceof PageEffect.Refused refused) {
      result.completeExceptionally(refusal(refused));
    }
  }

  private synchronized Map<String, T> pages(PageEffect.Answer answer) {
    Map<String, T> answered = new TreeMap<>(pages);
    answered.keySet().retainAll(answer.nodes());
    pages.clear();
    return answered;
  }

  private synchronized CapstanException refusal(PageEffect.Refused refused) {
    pages.clear();
    if (permanentFailure != null) {
      return permanentFailure;
    }
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "the page needs %s of its slices, and %s did not answer; scan %swhen they are back"
            .formatted(
                refused.need(),
                new TreeSet<>(refused.unresponsive()),
                refused.need().isAnyOne()
                    ? ""
                    : "at level eventual or with a smaller quorum, or "));
  }

  private void await(String node, CompletionStage<T> response) {
    Futures.onCompletion(
        response,
        (page, failure) -> {
          if (failure != null) {
            step(() -> lost(node, CapstanException.from(failure)));
          } else if (result.isDone() || owner.charge(footprint.applyAsLong(page))) {
            step(() -> answered(node, page));
          } else {
            result.completeExceptionally(QuorumOperations.outOfMemory());
            step(this::expired);
          }
        });
  }

  private List<PageEffect> answered(String node, T page) {
    if (!quorum.isOver()) {
      pages.put(node, page);
    }
    return quorum.answered(node);
  }

  /**
   * Records a replica's failure. A non-retryable error is kept for the caller, as it would recur.
   */
  private List<PageEffect> lost(String node, CapstanException failure) {
    if (failure.failure().definite() && !failure.failure().retryable()) {
      permanentFailure = failure;
    }
    return quorum.lost(node);
  }
}
