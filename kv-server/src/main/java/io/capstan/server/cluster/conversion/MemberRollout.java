package io.capstan.server.cluster.conversion;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ConversionCall;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MemberCalls;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * The delivery of a committed fence, pause or swap to the members and shards (fences.md R37).
 * Thread-safe.
 */
public record MemberRollout(MemberCalls members, ConversionStores stores) {
  /** Less than a client's deadline, so that it learns which member is silent. */
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /**
   * Completes once a change of the option {@code read_only} is in force. Only the fence of an
   * EVENTUAL keyspace needs the members that do not respond.
   *
   * @return a stage that fails with OUTCOME_UNKNOWN, and says what is missing
   */
  public CompletionStage<?> enforce(ClusterState state, Keyspace keyspace) {
    boolean isReadOnly = keyspace.getOptions().getReadOnly();
    CompletionStage<?> enforced =
        isReadOnly && keyspace.getMode() == Mode.MODE_EVENTUAL
            ? drain(state, keyspace)
            : spread(state, keyspace);
    return enforced.exceptionally(failure -> {
      throw CapstanException.of(
          Failure.OUTCOME_UNKNOWN,
          "keyspace '%s' is set to %s writes, but may still %s some (%s); repeat the command to wait again"
              .formatted(
                  keyspace.getName(),
                  isReadOnly ? "refuse" : "accept",
                  isReadOnly ? "accept" : "refuse",
                  CapstanException.from(failure).error().getMessage()));
    });
  }

  /** Delivers a keyspace's fence to all of its shards, and to the members that respond. */
  CompletionStage<?> spread(ClusterState state, Keyspace keyspace) {
    CompletionStage<?> announced = announce(state);
    return keyspace.getMode() == Mode.MODE_STRONG
        ? stores.fenceShards(state, keyspace).thenCompose(fenced -> announced)
        : announced;
  }

  /** Delivers the metadata to the members that respond. The stage never fails. */
  CompletionStage<?> announce(ClusterState state) {
    return confirm(state).exceptionally(silence -> null);
  }

  /** Completes once every member has stored the metadata. */
  CompletionStage<Void> confirm(ClusterState state) {
    return callAll(state, ConversionCall.newBuilder());
  }

  /** Like {@link #confirm}, but also waits for the EVENTUAL writes that the members coordinate. */
  CompletionStage<Void> drain(ClusterState state, Keyspace keyspace) {
    return callAll(
        state,
        ConversionCall.newBuilder()
            .setKeyspaceIncarnation(keyspace.getIncarnation())
            .setDrain(true));
  }

  /** Calls every member, and fails with UNAVAILABLE and all their errors. */
  private CompletionStage<Void> callAll(ClusterState state, ConversionCall.Builder step) {
    ConversionCall call = step.setEpoch(state.epoch()).build();
    List<CompletableFuture<String>> errors =
        state.nodes().stream()
            .map(node -> members.call(node, call, TIMEOUT).toCompletableFuture())
            .map(reply -> reply.handle((done, failure) -> failure == null ? "" : message(failure)))
            .toList();
    return CompletableFuture.allOf(errors.toArray(CompletableFuture<?>[]::new))
        .thenRun(() -> {
          String all =
              errors.stream()
                  .map(CompletableFuture::join)
                  .filter(error -> !error.isEmpty())
                  .collect(Collectors.joining("; "));
          if (!all.isEmpty()) {
            throw CapstanException.of(Failure.UNAVAILABLE, all);
          }
        });
  }

  static String message(Throwable failure) {
    return CapstanException.from(failure).error().getMessage();
  }
}
