package io.capstan.client.admin;

import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.protocol.Feature;
import io.capstan.protocol.FeedOptions;
import io.capstan.protocol.KeyspaceComparison;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.protocol.RegionalQuorums;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;

/** One call that changes the options of keyspaces to those of their definitions. */
public final class KeyspaceAlterations {
  /** The longest delay of an application's start for a change that it can do without. */
  private static final Duration OPTIONAL_MAX = Duration.ofSeconds(5);

  /** The longest wait for one node, after which another is tried. */
  private static final Duration REQUEST_MAX = Duration.ofSeconds(10);

  private final MetadataSurvey survey;
  private final KeyspaceRun run;

  public KeyspaceAlterations(MetadataSurvey survey, Duration limit) {
    this.survey = survey;
    this.run = new KeyspaceRun(survey, limit);
  }

  /** Creates the missing keyspaces, and extends the feeds and journals of the others. */
  public CompletableFuture<List<Keyspace>> provide(List<KeyspaceDefinition> required) {
    CompletableFuture<List<Keyspace>> result =
        run.ensureExistence(required).thenApply(ArrayList::new);
    for (int i = 0; i < required.size(); i++) {
      int index = i;
      result =
          result.thenCompose(all ->
              extend(required.get(index).requiredOf(all.get(index)), all.get(index))
                  .thenAccept(extended -> all.set(index, extended))
                  .thenApply(done -> all));
    }
    return result.thenApply(List::copyOf);
  }

  private CompletableFuture<Keyspace> extend(KeyspaceDefinition definition, Keyspace existing) {
    if (KeyspaceComparison.extension(definition, existing).isEmpty()) {
      return CompletableFuture.completedFuture(existing);
    }
    boolean needed =
        FeedOptions.lacksPrevious(definition.options(), existing)
            || (definition.options().getFeedRetentionMillis() > 0 && !FeedOptions.isOn(existing));
    KeyspaceRun attempts =
        needed ? run : new KeyspaceRun(survey, Collections.min(List.of(OPTIONAL_MAX, run.left())));
    return AdminRetries.asRead(
            change(attempts, definition.name(), (view, now) -> extension(definition, view, now)))
        .toCompletableFuture()
        .exceptionally(thrown -> {
          if (needed) {
            throw withoutFeed(definition, existing, GrpcErrors.fromStatus(thrown));
          }
          return existing;
        });
  }

  private static Optional<AlterKeyspaceRequest> extension(
      KeyspaceDefinition definition, ClusterView view, Keyspace existing) {
    boolean supported = Feature.FEED_MINIMUMS.isIn(view.toProto());
    return KeyspaceComparison.extension(definition, existing)
        .map(c -> c.toBuilder().setFeedAtLeast(supported && FeedOptions.areIn(c)).build());
  }

  private static CapstanException withoutFeed(
      KeyspaceDefinition definition, Keyspace existing, CapstanException cause) {
    boolean previous = FeedOptions.lacksPrevious(definition.options(), existing);
    return cause.failure() == Failure.PERMISSION_DENIED
        ? CapstanException.of(
            Failure.KEYSPACE_EXISTS,
            KeyspaceComparison.mismatch(definition, existing).orElseThrow()
                + " (this user lacks the admin role to turn %s on)"
                    .formatted(FeedOptions.isOn(existing) ? "previous values" : "the feed"))
        : CapstanException.of(
            cause.failure(),
            "while turning on the %s of keyspace '%s': %s"
                .formatted(
                    previous ? "feed's previous values" : "change feed",
                    definition.name(),
                    cause.error().getMessage()));
  }

  /** Changes the options that a definition sets. */
  public CompletableFuture<Keyspace> alter(KeyspaceDefinition definition) {
    AlterKeyspaceRequest request =
        definition.options().toBuilder()
            .setName(definition.name())
            .setPin(definition.permanent().getPinned())
            .build();
    return change(
        run,
        definition.name(),
        (view, existing) -> {
          Optional<String> problem = KeyspaceComparison.unalterable(definition, existing);
          if (problem.isPresent()) {
            throw CapstanException.of(Failure.KEYSPACE_EXISTS, problem.get());
          }
          if (RegionalQuorums.areIn(request)) {
            EarlierReleases.requireRegionalQuorums(view);
          }
          return Optional.of(request);
        });
  }

  /** Sends the request that {@code plan} derives from the keyspace, which is safe to repeat. */
  private CompletableFuture<Keyspace> change(
      KeyspaceRun attempts,
      String name,
      BiFunction<ClusterView, Keyspace, Optional<AlterKeyspaceRequest>> plan) {
    AtomicBoolean unknown = new AtomicBoolean();
    return attempts
        .attempt(
            Failure::retryable,
            (found, address) -> {
              Keyspace existing = found.newest().keyspace(name).orElseThrow(() -> missing(name));
              return plan.apply(found.newest(), existing)
                  .map(request -> send(address, request, attempts.left(), unknown))
                  .orElseGet(() -> CompletableFuture.completedFuture(existing));
            })
        .exceptionally(thrown -> {
          throw finalFailure(
              "keyspace '%s' may or may not have been altered".formatted(name),
              GrpcErrors.fromStatus(thrown),
              unknown.get());
        })
        .thenCompose(changed -> survey.spread(attempts.left()).thenApply(done -> changed));
  }

  private CompletableFuture<Keyspace> send(
      String address, AlterKeyspaceRequest request, Duration left, AtomicBoolean unknown) {
    Duration limit = Collections.min(List.of(REQUEST_MAX, left));
    return repeatable(survey.calls().alterKeyspace(address, request, limit), unknown)
        .thenApply(changed -> EarlierReleases.requireApplied(request, changed));
  }

  /** Notes an unknown outcome, and reports it as UNAVAILABLE so that the change is repeated. */
  static <T> CompletableFuture<T> repeatable(CompletableFuture<T> change, AtomicBoolean unknown) {
    return change.exceptionally(thrown -> {
      CapstanException cause = GrpcErrors.fromStatus(thrown);
      if (cause.failure().definite() && cause.failure() != Failure.DEADLINE_EXCEEDED) {
        throw cause;
      }
      unknown.set(true);
      throw CapstanException.of(Failure.UNAVAILABLE, cause.error().getMessage());
    });
  }

  static CapstanException missing(String name) {
    return CapstanException.of(
        Failure.KEYSPACE_UNKNOWN, "there is no keyspace '%s'; create it first".formatted(name));
  }

  static CapstanException finalFailure(String doubt, CapstanException last, boolean unknown) {
    return unknown && last.failure().retryable()
        ? CapstanException.of(
            Failure.OUTCOME_UNKNOWN,
            doubt + ", and the call can be repeated: " + last.error().getMessage())
        : last;
  }
}
