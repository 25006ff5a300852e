package io.capstan.client.admin;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.transport.AdminCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.protocol.KeyspaceComparison;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.protocol.RegionalQuorums;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One call that ensures, lists or drops keyspaces. Each attempt surveys the cluster and sends only
 * the changes that are still needed, which resolves lost races and unknown outcomes alike.
 */
public final class KeyspaceRun {
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);
  private static final Duration ATTEMPT_MIN = Duration.ofMillis(400);

  /** The longest wait for a creation, after which another node is tried. */
  private static final Duration CREATION_MAX = Duration.ofSeconds(5);

  private final MetadataSurvey survey;
  private final AdminCalls calls;
  private final long endNanos;

  public KeyspaceRun(MetadataSurvey survey, Duration limit) {
    this.survey = survey;
    this.calls = survey.calls();
    this.endNanos = survey.ticker().nanos() + limit.toNanos();
  }

  public CompletableFuture<List<Keyspace>> list() {
    return attempt(
        Failure::retryable,
        (found, address) ->
            CompletableFuture.completedFuture(
                found.newest().keyspaces().stream()
                    .sorted(Comparator.comparing(Keyspace::getName))
                    .toList()));
  }

  /** Creates the missing keyspaces, and fails if another one differs from its definition. */
  public CompletableFuture<List<Keyspace>> ensure(List<KeyspaceDefinition> required) {
    return ensure(view -> required);
  }

  /** Like {@link #ensure(List)}, but accepts other options unless they weaken a guarantee. */
  CompletableFuture<List<Keyspace>> ensureExistence(List<KeyspaceDefinition> required) {
    AlterKeyspaceRequest any = AlterKeyspaceRequest.getDefaultInstance();
    return ensure(view ->
        required.stream()
            .map(each -> view.keyspace(each.name()).map(each::requiredOf).orElse(each))
            .map(each ->
                view.keyspace(each.name())
                        .filter(existing -> !KeyspaceComparison.isWeaker(each, existing))
                        .isPresent()
                    ? new KeyspaceDefinition(each.permanent(), any)
                    : each)
            .toList());
  }

  private CompletableFuture<List<Keyspace>> ensure(
      Function<ClusterView, List<KeyspaceDefinition>> definitions) {
    // Some kinds of keyspace are unsupported until every member has started and responds.
    return attempt(
        failure -> failure.retryable() || failure == Failure.VERSION_UNSUPPORTED,
        (found, address) -> ensure(definitions, found, address));
  }

  private CompletableFuture<List<Keyspace>> ensure(
      Function<ClusterView, List<KeyspaceDefinition>> definitions,
      MetadataSurvey.Result found,
      String address) {
    ClusterView view = found.newest();
    List<KeyspaceDefinition> required = definitions.apply(view);
    requireMatches(required, view);
    if (isComplete(required, view)) {
      return finish(required, found);
    }
    if (required.stream().map(KeyspaceDefinition::options).anyMatch(RegionalQuorums::areIn)) {
      EarlierReleases.requireRegionalQuorums(view);
    }
    CompletableFuture<?> changes = CompletableFuture.allOf();
    for (KeyspaceDefinition definition : required) {
      changes = changes.thenCompose(done -> AdminRetries.asRead(create(definition, view, address)));
    }
    return changes
        .thenCompose(done -> survey.take(left()))
        .thenCompose(after -> finish(definitions.apply(after.newest()), after));
  }

  private static void requireMatches(List<KeyspaceDefinition> required, ClusterView view) {
    String mismatches =
        required.stream()
            .flatMap(definition ->
                view
                    .keyspace(definition.name())
                    .filter(
                        existing -> KeyspaceComparison.completion(definition, existing).isEmpty())
                    .flatMap(existing -> KeyspaceComparison.mismatch(definition, existing))
                    .stream())
            .collect(Collectors.joining("\n"));
    if (!mismatches.isEmpty()) {
      throw CapstanException.of(Failure.KEYSPACE_EXISTS, mismatches);
    }
  }

  private static boolean isComplete(List<KeyspaceDefinition> required, ClusterView view) {
    return required.stream()
        .allMatch(definition ->
            view.keyspace(definition.name())
                .filter(existing -> KeyspaceComparison.differences(definition, existing).isEmpty())
                .isPresent());
  }

  /** Sends the steps of a creation that the view does not show yet. */
  private CompletableFuture<Void> create(
      KeyspaceDefinition definition, ClusterView view, String address) {
    Duration limit = Collections.min(List.of(CREATION_MAX, left()));
    Optional<Keyspace> existing = view.keyspace(definition.name());
    return existing
        .map(CompletableFuture::completedFuture)
        .orElseGet(() -> calls.createKeyspace(address, definition.creation(), limit))
        .thenCompose(keyspace ->
            KeyspaceComparison.completion(definition, keyspace)
                .map(rest -> calls.alterKeyspace(address, rest, limit).thenAccept(altered -> {}))
                .orElseGet(CompletableFuture::allOf))
        .exceptionallyCompose(
            thrown -> refused(definition, existing, GrpcErrors.fromStatus(thrown)));
  }

  private static CompletableFuture<Void> refused(
      KeyspaceDefinition definition, Optional<Keyspace> existing, CapstanException refusal) {
    if (refusal.failure() == Failure.KEYSPACE_EXISTS
        || refusal.failure() == Failure.KEYSPACE_UNKNOWN) {
      return CompletableFuture.allOf(); // The next survey shows the concurrent change.
    }
    Optional<String> mismatch =
        existing.flatMap(keyspace -> KeyspaceComparison.mismatch(definition, keyspace));
    if (mismatch.isPresent() && refusal.failure() == Failure.PERMISSION_DENIED) {
      throw CapstanException.of(Failure.KEYSPACE_EXISTS, mismatch.get());
    }
    throw CapstanException.of(
        refusal.failure(),
        "while creating the missing keyspace '%s': %s"
            .formatted(definition.name(), refusal.error().getMessage()));
  }

  private CompletableFuture<List<Keyspace>> finish(
      List<KeyspaceDefinition> required, MetadataSurvey.Result found) {
    ClusterView newest = found.newest();
    requireMatches(required, newest);
    if (!isComplete(required, newest)) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "a keyspace is still being created, or was dropped concurrently; try again");
    }
    List<Keyspace> keyspaces =
        required.stream().map(each -> newest.keyspace(each.name()).orElseThrow()).toList();
    return survey
        .propagate(
            found,
            view -> view.epoch() >= newest.epoch() || view.keyspaces().containsAll(keyspaces),
            left())
        .thenApply(done -> keyspaces);
  }

  /** Never resends a drop of unknown outcome, which could later hit a recreated keyspace. */
  public CompletableFuture<Boolean> drop(String name) {
    return attempt(
        failure -> failure.retryable() && failure.definite(),
        (found, address) ->
            found
                .newest()
                .keyspace(name)
                .map(keyspace -> drop(keyspace, found.newest().epoch(), address))
                // Only the leader can confirm that the keyspace is absent.
                .orElseGet(() ->
                    AdminRetries.asRead(calls.latestCluster(address, left()))
                        .toCompletableFuture()
                        .thenCompose(latest ->
                            new ClusterView(latest)
                                .keyspace(name)
                                .map(keyspace -> drop(keyspace, latest.getEpoch(), address))
                                .orElseGet(() -> CompletableFuture.completedFuture(false)))));
  }

  private CompletableFuture<Boolean> drop(Keyspace keyspace, long epoch, String address) {
    var request = DropKeyspaceRequest.newBuilder().setName(keyspace.getName()).build();
    return calls
        .dropKeyspace(address, request, left())
        .thenCompose(done -> awaitAbsence(keyspace, epoch).thenApply(seen -> true))
        .exceptionallyCompose(thrown -> dropFailed(keyspace, epoch, GrpcErrors.fromStatus(thrown)));
  }

  private CompletableFuture<Boolean> dropFailed(
      Keyspace keyspace, long epoch, CapstanException cause) {
    if (cause.failure() == Failure.KEYSPACE_UNKNOWN) {
      return awaitAbsence(keyspace, epoch).thenApply(seen -> false);
    }
    if (cause.failure().definite()) {
      throw cause;
    }
    return awaitAbsence(keyspace, epoch)
        .thenApply(seen -> {
          if (!seen) {
            throw CapstanException.of(
                Failure.OUTCOME_UNKNOWN,
                "keyspace '%s' may still be dropped: %s"
                    .formatted(keyspace.getName(), cause.error().getMessage()));
          }
          return true;
        });
  }

  /**
   * Returns whether a survey shows the drop, after waiting for lagging members. Never fails.
   *
   * @param epoch an epoch in which the keyspace existed; an earlier view may precede its creation
   */
  private CompletableFuture<Boolean> awaitAbsence(Keyspace dropped, long epoch) {
    Predicate<ClusterView> lacksIt =
        view ->
            view.epoch() >= epoch
                && view.keyspaces().stream()
                    .noneMatch(each -> each.getIncarnation() == dropped.getIncarnation());
    return survey
        .take(left())
        .thenCompose(found ->
            lacksIt.test(found.newest())
                ? survey.propagate(found, lacksIt, left()).thenApply(done -> true)
                : CompletableFuture.completedFuture(false))
        .exceptionally(failure -> false);
  }

  /** Runs a step with a new survey, and with the address of each responding member in turn. */
  <T> CompletableFuture<T> attempt(
      Predicate<Failure> isTransient,
      BiFunction<MetadataSurvey.Result, String, CompletableFuture<T>> step) {
    return attempt(0, null, isTransient, step);
  }

  /**
   * Keeps the step's latest failure for the final error, because the last surveys have so little
   * time that they can fail in a healthy cluster.
   */
  private <T> CompletableFuture<T> attempt(
      int number,
      @Nullable CapstanException stepFailure,
      Predicate<Failure> isTransient,
      BiFunction<MetadataSurvey.Result, String, CompletableFuture<T>> step) {
    CompletableFuture<MetadataSurvey.Result> surveyed = survey.take(left());
    return surveyed
        .thenCompose(
            found -> step.apply(found, found.addresses().get(number % found.responses().size())))
        .exceptionallyCompose(thrown -> {
          CapstanException cause = GrpcErrors.fromStatus(thrown);
          if (!isTransient.test(cause.failure())) {
            return CompletableFuture.failedFuture(cause);
          }
          boolean surveyFailed = surveyed.isCompletedExceptionally();
          if (left().compareTo(ATTEMPT_MIN) > 0) {
            CapstanException kept = surveyFailed ? stepFailure : cause;
            return survey
                .timers()
                .delay(RETRY_DELAY)
                .thenCompose(due -> attempt(number + 1, kept, isTransient, step));
          }
          return CompletableFuture.failedFuture(
              surveyFailed && stepFailure != null ? followedBy(stepFailure, cause) : cause);
        });
  }

  private static CapstanException followedBy(CapstanException first, CapstanException last) {
    String message = first.error().getMessage() + "; after that, " + last.error().getMessage();
    // The caller must not take an outage for a permanent refusal.
    CapstanException kind = first.failure().retryable() ? first : last;
    return CapstanException.from(kind.error().toBuilder().setMessage(message).build());
  }

  /** Returns the time left, but enough for a started attempt to finish. */
  Duration left() {
    return Duration.ofNanos(Math.max(ATTEMPT_MIN.toNanos(), endNanos - survey.ticker().nanos()));
  }
}
