package io.capstan.server.frontend.rest.keyspaces;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Conversions;
import io.capstan.protocol.Feature;
import io.capstan.protocol.KeyspaceComparison;
import io.capstan.protocol.OptionValues;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.keyspaces.KeyspaceParser.Specification;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.security.KeyspaceAdministration;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** The routes that list, describe, ensure and drop keyspaces. Thread-safe. */
public record KeyspaceRoutes(KeyspaceAdministration administration) {
  private static final Duration LEADER_WAIT_MAX = Duration.ofSeconds(2);
  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  public WebResponse list(Call call) {
    List<Keyspace> keyspaces = call.backend.state().visibleKeyspaces();
    return call.reserved(
        Json.response(200, json -> json.objects("keyspaces", keyspaces, KeyspaceJson::write)));
  }

  public WebResponse get(Call call) {
    return describe(call, 200, call.keyspace());
  }

  /** Creates a keyspace unless it exists. Only a change needs the role admin and a majority. */
  public CompletionStage<WebResponse> ensure(Call call) {
    Specification wanted = KeyspaceParser.parse(call.keyspaceName(), call.request.body());
    if (!wanted.indexes().isEmpty()) {
      call.backend.state().require(Feature.INDEXES);
    }
    int expected = call.incarnationOf(wanted.name());
    return Deadlines.ofChange(
        call,
        recentState(call)
            .thenCompose(state ->
                state.hasKeyspace(wanted.name()) || expected != 0
                    ? complete(call, wanted, state.keyspace(wanted.name(), expected), 200)
                    : create(call, wanted)));
  }

  /** Returns the leader's metadata or, if that is not available, this node's. */
  private CompletionStage<ClusterState> recentState(Call call) {
    Duration wait = Collections.min(List.of(LEADER_WAIT_MAX, call.timeout.dividedBy(2)));
    return call.backend
        .timers()
        .failAfter(wait, administration.latest().toCompletableFuture())
        .exceptionally(failure -> call.backend.state());
  }

  private CompletionStage<WebResponse> create(Call call, Specification wanted) {
    return awaitingMembers(
            call, () -> administration.create(call.caller, wanted.definition().creation()))
        .handle((created, failure) ->
            failure == null
                ? complete(call, wanted, created, 201)
                : afterRace(call, wanted, failure))
        .thenCompose(Function.identity());
  }

  /** Retries for half of the timeout, because some options are refused while any member is slow. */
  private static CompletionStage<Keyspace> awaitingMembers(
      Call call, Supplier<CompletionStage<Keyspace>> change) {
    return change
        .get()
        .exceptionallyCompose(failure -> {
          boolean hasTime =
              call.remaining().minus(RETRY_DELAY).compareTo(call.timeout.dividedBy(2)) > 0
                  && !call.ended.isDone();
          return hasTime && CapstanException.from(failure).failure() == Failure.VERSION_UNSUPPORTED
              ? call.backend
                  .timers()
                  .delay(RETRY_DELAY)
                  .thenCompose(due -> awaitingMembers(call, change))
              : failedFuture(failure);
        });
  }

  private CompletionStage<WebResponse> afterRace(
      Call call, Specification wanted, Throwable failure) {
    if (CapstanException.from(failure).failure() != Failure.KEYSPACE_EXISTS) {
      return failedFuture(failure);
    }
    return recentState(call)
        .thenCompose(state -> {
          if (!state.hasKeyspace(wanted.name())) {
            throw CapstanException.of(
                Failure.UNAVAILABLE,
                "the keyspace is being created or dropped concurrently; try again");
          }
          return complete(call, wanted, state.keyspace(wanted.name(), 0), 200);
        });
  }

  /** Sets the options that need a second change, compares the result, and adds missing indexes. */
  private CompletionStage<WebResponse> complete(
      Call call, Specification specified, Keyspace found, int status) {
    Keyspace existing = Conversions.withoutOwnFeed(found);
    Specification wanted = specified.requiredOf(existing);
    Optional<AlterKeyspaceRequest> extension = FeedExtension.of(wanted, existing);
    if (extension.isEmpty()) {
      return finish(call, wanted, existing, status);
    }
    boolean minimums = call.backend.state().supports(Feature.FEED_MINIMUMS);
    var request = extension.get().toBuilder().setFeedAtLeast(minimums).build();
    return awaitingMembers(call, () -> administration.alter(call.caller, request))
        .handle((extended, failure) ->
            failure == null
                ? finish(call, wanted, Conversions.withoutOwnFeed(extended), status)
                : finish(call, FeedExtension.after(failure, wanted, existing), existing, status))
        .thenCompose(Function.identity());
  }

  private CompletionStage<WebResponse> finish(
      Call call, Specification wanted, Keyspace existing, int status) {
    return KeyspaceComparison.completion(wanted.definition(), existing)
        .or(() -> repeatedFence(wanted, existing))
        .map(rest ->
            awaitingMembers(call, () -> administration.alter(call.caller, rest))
                .exceptionally(failure -> incomplete(existing, rest, status == 201, failure)))
        .orElseGet(() -> completedFuture(existing))
        .thenCompose(keyspace -> withIndexes(call, wanted, keyspace, status == 201))
        .thenApply(keyspace -> describe(call, status, keyspace));
  }

  /**
   * Sets {@code read_only} again, because the request that set it may not have seen it in force.
   */
  private static Optional<AlterKeyspaceRequest> repeatedFence(
      Specification wanted, Keyspace existing) {
    return wanted.definition().options().getReadOnly() && existing.getOptions().getReadOnly()
        ? Optional.of(
            AlterKeyspaceRequest.newBuilder().setName(wanted.name()).setReadOnly(true).build())
        : Optional.empty();
  }

  private CompletionStage<Keyspace> withIndexes(
      Call call, Specification wanted, Keyspace keyspace, boolean created) {
    Optional<String> mismatch = KeyspaceComparison.mismatch(wanted.definition(), keyspace);
    if (mismatch.isPresent()) {
      throw CapstanException.of(Failure.KEYSPACE_EXISTS, mismatch.get());
    }
    return new IndexRoutes(administration)
        .provide(call, keyspace, wanted.indexes())
        .exceptionallyCompose(
            failure -> failedFuture(created ? mayLack("indexes", failure) : failure));
  }

  private static CapstanException mayLack(String parts, Throwable failure) {
    return CapstanException.of(
        Failure.OUTCOME_UNKNOWN,
        "the keyspace was created, but may lack its %s; repeat the request: %s"
            .formatted(parts, CapstanException.from(failure).error().getMessage()));
  }

  /** Returns the unchanged keyspace if the user may not alter it, and otherwise throws. */
  private static Keyspace incomplete(
      Keyspace keyspace, AlterKeyspaceRequest rest, boolean created, Throwable failure) {
    CapstanException cause = CapstanException.from(failure);
    if (created) {
      throw mayLack(OptionValues.nouns(OptionValues.setIn(rest)), cause);
    }
    if (cause.failure() != Failure.PERMISSION_DENIED) {
      throw cause;
    }
    return keyspace;
  }

  public CompletionStage<WebResponse> drop(Call call) {
    String name = call.keyspaceName();
    // A client or proxy can normalize the path of a key with ".." into the path of a keyspace.
    Errors.require(
        call.query.text("confirm").equals(name),
        "dropping a keyspace deletes all its rows; to proceed, add ?confirm=" + name);
    var request = DropKeyspaceRequest.newBuilder().setName(name).build();
    return Deadlines.ofChange(call, administration.drop(call.caller, request))
        .handle((done, failure) ->
            failure == null || CapstanException.from(failure).failure() == Failure.KEYSPACE_UNKNOWN
                ? Json.response(200, json -> json.field("existed", failure == null))
                : Errors.of(failure, false));
  }

  private static WebResponse describe(Call call, int status, Keyspace keyspace) {
    call.report(keyspace);
    Keyspace visible = Conversions.withoutFailure(Conversions.withoutOwnFeed(keyspace));
    return Json.response(status, json -> KeyspaceJson.write(json, visible));
  }
}
