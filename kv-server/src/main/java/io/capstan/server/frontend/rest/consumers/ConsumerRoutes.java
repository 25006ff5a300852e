package io.capstan.server.frontend.rest.consumers;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.FailedChange;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Timers;
import io.capstan.server.frontend.http.BodyBuffer;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.server.frontend.rest.call.Target;
import io.capstan.server.frontend.rest.watch.Events;
import io.capstan.server.security.KeyspaceAdministration;
import io.capstan.v1.Check;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import io.capstan.v1.Transact;
import io.capstan.v1.WatchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The routes of named consumers. All are safe to repeat. Thread-safe. */
public record ConsumerRoutes(KeyspaceAdministration administration, BulkWork work) {
  /** The size of the largest body, which has a position and an error. */
  public static final int BODY_BYTES_MAX = PollPosition.TEXT_MAX + (64 << 10);

  /** The number of code points of an error that are stored. */
  private static final int ERROR_MAX = 1_000;

  private static final int LEAVE_ATTEMPTS = 8;

  public CompletionStage<WebResponse> poll(Call call) {
    ConsumerId id = id(call);
    return work.compute(call, () -> PollRequest.parse(id, call.request.body()))
        .thenCompose(poll ->
            ensureStore(call, poll).thenCompose(exists -> new ConsumerPoll(call, poll, work).run()))
        .thenCompose(answer -> work.compute(call, () -> response(call, answer)));
  }

  private static ConsumerId id(Call call) {
    call.backend.state().require(Feature.HTTP_CLIENT_LIBRARIES);
    String name = Target.parse(call.request.rawPath()).key().toStringUtf8();
    try {
      return new ConsumerId(call.keyspace().getName(), name);
    } catch (IllegalArgumentException e) {
      throw Scalars.invalid("the name", name, String.valueOf(e.getMessage()));
    }
  }

  private static WebResponse response(Call call, ConsumerPoll.Answer answer) {
    return Json.response(
        200,
        json ->
            json.field("active", answer.active())
                .objects(
                    "changes",
                    answer.changes(),
                    (out, change) -> Events.write(out, call.keyForm, change))
                .optional("position", answer.position().map(PollPosition::text).orElse(null)),
        new BodyBuffer(call::reserve));
  }

  /** Creates the keyspace of the bookmarks if necessary, as the Java client does. */
  private CompletionStage<?> ensureStore(Call call, PollRequest poll) {
    return hasStore(call, poll.store())
        .thenCompose(exists -> {
          if (exists) {
            return completedFuture(true);
          }
          if (!poll.create()) {
            throw ConsumerPoll.absent(poll.id());
          }
          // The read fails if the source has no feed, before anything is created.
          return new SourceFeed(call, call.keyspace(), poll.keys())
              .start(WatchRequest.Start.START_NOW)
              .thenCompose(readable -> createStore(call, poll))
              .thenCompose(created -> awaitKnown(call, poll.store()));
        });
  }

  /** Returns false only if the metadata's leader does not know the keyspace either. */
  private CompletionStage<Boolean> hasStore(Call call, String store) {
    return call.backend.state().hasKeyspace(store)
        ? completedFuture(true)
        : inTime(call, administration.latest())
            .thenCompose(latest ->
                latest.hasKeyspace(store) ? awaitKnown(call, store) : completedFuture(false));
  }

  private CompletionStage<Boolean> createStore(Call call, PollRequest poll) {
    var request =
        CreateKeyspaceRequest.newBuilder()
            .setName(poll.store())
            .setMode(Mode.MODE_STRONG)
            .setHashTags(true);
    return inTime(call, administration.create(call.caller, request.build()))
        .thenApply(created -> true)
        .exceptionally(thrown -> {
          CapstanException failure = CapstanException.from(thrown);
          return switch (failure.failure()) {
            case KEYSPACE_EXISTS -> false;
            case PERMISSION_DENIED ->
                throw CapstanException.of(
                    Failure.PERMISSION_DENIED,
                    "%s needs a keyspace for its bookmark; have an administrator run kv keyspace create %s --hash-tags, and grant this user the write role on it"
                        .formatted(poll.id(), poll.store()));
            default -> throw failure;
          };
        });
  }

  private static <T> CompletionStage<T> inTime(Call call, CompletionStage<T> request) {
    CompletableFuture<T> result = request.toCompletableFuture().copy();
    Timers.Timer timer =
        call.backend
            .timers()
            .schedule(
                call.remaining(),
                () ->
                    result.completeExceptionally(
                        unavailable("the cluster's metadata did not answer in time")));
    return result.whenComplete((value, failure) -> timer.cancel());
  }

  private static CompletionStage<Boolean> awaitKnown(Call call, String store) {
    if (call.backend.state().hasKeyspace(store)) {
      return completedFuture(true);
    }
    return call.backend
        .timers()
        .delay(call.backend.gateway().expectNewKeyspace())
        .thenApply(elapsed -> {
          if (!call.backend.state().hasKeyspace(store)) {
            throw unavailable("this node does not know keyspace '" + store + "' yet");
          }
          return true;
        });
  }

  private static CapstanException unavailable(String reason) {
    return CapstanException.of(Failure.UNAVAILABLE, reason + "; try again");
  }

  /** Stores the failure of a change, provided that it is still the next one of its instance. */
  public CompletionStage<WebResponse> failure(Call call) {
    ConsumerId id = id(call);
    return work.compute(
            call, () -> new ConsumerBody(call.request.body(), List.of("position", "error")))
        .thenCompose(body ->
            fail(
                call,
                id,
                PollPosition.parse(body.required("position")),
                shortened(body.required("error"))))
        .thenApply(stored ->
            stored
                ? done()
                : Errors.conditionFailed("the bookmark has moved since that poll; poll again"));
  }

  private static CompletionStage<Boolean> fail(
      Call call, ConsumerId id, PollPosition position, String error) {
    Errors.require(position.id().equals(id), "the position is from a poll of " + position.id());
    Errors.require(
        position.change().hasEvent(),
        "the position follows several changes; poll with limit 1 to find the one that fails");
    StoreAccess store = new StoreAccess(call, position.store());
    var unmoved = Check.newBuilder().setKey(position.shareKey()).setVersion(position.version());
    return store
        .read(id)
        .thenCompose(rows -> {
          if (rows.state().isEmpty()) {
            return completedFuture(false);
          }
          FailedChange failed =
              FailedChange.of(rows.state().get().record(), position.change(), error);
          return store.commit(
              List.of(
                  Transact.Step.newBuilder().setCheck(unmoved).build(),
                  StoreAccess.put(
                      id.failureKey(failed.slice()),
                      failed.stored().toByteString(),
                      Duration.ZERO)));
        });
  }

  private static String shortened(String text) {
    return text.codePointCount(0, text.length()) <= ERROR_MAX
        ? text
        : text.substring(0, text.offsetByCodePoints(0, ERROR_MAX)) + "…";
  }

  /** Releases an instance's slices, and removes its heartbeat. */
  public CompletionStage<WebResponse> leave(Call call) {
    ConsumerId id = id(call);
    return work.compute(
            call, () -> new ConsumerBody(call.request.body(), List.of("instance", "stored_in")))
        .thenCompose(body -> {
          String instance = body.instance();
          StoreAccess store = new StoreAccess(call, body.store(id));
          return hasStore(call, store.keyspace())
              .thenCompose(exists ->
                  exists ? leave(store, id, instance, LEAVE_ATTEMPTS) : completedFuture(done()));
        });
  }

  private static CompletionStage<WebResponse> leave(
      StoreAccess store, ConsumerId id, String instance, int attempts) {
    if (attempts == 0) {
      throw unavailable("the keys of " + id + " keep moving between instances");
    }
    return store
        .read(id)
        .thenCompose(rows -> {
          List<Transact.Step> steps = new ArrayList<>();
          rows.state().ifPresent(state -> steps.addAll(rows.rebalance(instance, SliceRanges.NONE)));
          steps.add(StoreAccess.delete(ByteString.copyFrom(id.heartbeatKey(instance))));
          return store.commit(steps);
        })
        .thenCompose(
            left -> left ? completedFuture(done()) : leave(store, id, instance, attempts - 1));
  }

  private static WebResponse done() {
    return Json.response(200, json -> {});
  }
}
