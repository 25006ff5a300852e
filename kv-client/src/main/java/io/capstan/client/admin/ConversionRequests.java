package io.capstan.client.admin;

import io.capstan.client.conversion.ConversionCalls;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.protocol.Feature;
import io.capstan.v1.CancelConversionRequest;
import io.capstan.v1.Conversion;
import io.capstan.v1.ConvertKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceLayout;
import io.capstan.v1.RenameKeyspaceRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;

/** The implementation of {@link ConversionCalls}. Thread-safe. */
public final class ConversionRequests extends ConversionCalls {
  /** The longest wait for one node, after which another is tried. */
  private static final Duration REQUEST_MAX = Duration.ofSeconds(10);

  private final MetadataSurvey survey;
  private final Duration limit;

  public ConversionRequests(MetadataSurvey survey, Duration limit) {
    this.survey = survey;
    this.limit = limit;
  }

  @Override
  public CompletableFuture<ClusterView> latest() {
    return new KeyspaceRun(survey, limit)
        .attempt(
            Failure::retryable,
            (found, address) -> CompletableFuture.completedFuture(found.newest()));
  }

  @Override
  public CompletableFuture<Conversion> begin(
      Keyspace source, KeyspaceLayout layout, String copyTo) {
    ConvertKeyspaceRequest request =
        ConvertKeyspaceRequest.newBuilder()
            .setName(source.getName())
            .setIncarnation(source.getIncarnation())
            .setLayout(layout)
            .setCopyTo(copyTo)
            .build();
    return change(
        "the %s of keyspace '%s' may or may not have begun"
            .formatted(copyTo.isEmpty() ? "conversion" : "copy", source.getName()),
        (address, each) -> survey.calls().convertKeyspace(address, request, each));
  }

  @Override
  public CompletableFuture<Void> cancel(String name, long id) {
    var request = CancelConversionRequest.newBuilder().setName(name).setId(id).build();
    return change(
        "the conversion of keyspace '%s' may or may not have been canceled".formatted(name),
        (address, each) -> survey.calls().cancelConversion(address, request, each));
  }

  @Override
  public CompletableFuture<Void> rename(Keyspace keyspace, String newName) {
    RenameKeyspaceRequest request =
        RenameKeyspaceRequest.newBuilder()
            .setName(keyspace.getName())
            .setIncarnation(keyspace.getIncarnation())
            .setNewName(newName)
            .build();
    return change(
        "keyspace '%s' may or may not have been renamed".formatted(keyspace.getName()),
        (address, each) -> survey.calls().renameKeyspace(address, request, each));
  }

  /** Sends a change that is safe to repeat, and waits briefly until all members know it. */
  private <T> CompletableFuture<T> change(
      String doubt, BiFunction<String, Duration, CompletableFuture<T>> call) {
    var run = new KeyspaceRun(survey, limit);
    AtomicBoolean unknown = new AtomicBoolean();
    return run.attempt(
            Failure::retryable,
            (found, address) -> {
              if (!Feature.CONVERSIONS.isIn(found.newest().toProto())) {
                throw Feature.CONVERSIONS.refusal();
              }
              Duration each = Collections.min(List.of(REQUEST_MAX, run.left()));
              return KeyspaceAlterations.repeatable(call.apply(address, each), unknown);
            })
        .exceptionally(thrown -> {
          throw finalFailure(doubt, GrpcErrors.fromStatus(thrown), unknown.get());
        })
        .thenCompose(result -> survey.spread(run.left()).thenApply(done -> result));
  }

  /** Doubts even a refusal, which may be the effect of an earlier attempt that has finished. */
  private static CapstanException finalFailure(
      String doubt, CapstanException last, boolean unknown) {
    return unknown
        ? CapstanException.of(
            Failure.OUTCOME_UNKNOWN, doubt + "; see kv keyspace list: " + last.error().getMessage())
        : last;
  }
}
