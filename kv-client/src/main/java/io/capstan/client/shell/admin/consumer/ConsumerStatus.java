package io.capstan.client.shell.admin.consumer;

import io.capstan.client.CapstanClient;
import io.capstan.client.consumer.ConsumerFeed;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.consumer.FailedChange;
import io.capstan.diagnosis.Observations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.watch.FeedBookmarks;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The state and lag of one consumer. A null component is unknown, or does not apply. */
public record ConsumerStatus(
    ConsumerId id,
    String state,
    @Nullable Integer instances,
    @Nullable Long lagMillis,
    @Nullable String error,
    List<FailedChange> failing) {
  /** Blocks until all consumers in the store have been measured. */
  public static List<ConsumerStatus> list(CapstanClient client, ConsumerStore store) {
    if (store.keyspace().equals(ConsumerStore.DEFAULT_KEYSPACE) && !store.exists()) {
      return List.of();
    }
    return store.list().stream().flatMap(id -> status(client, store, id).stream()).toList();
  }

  private static Optional<ConsumerStatus> status(
      CapstanClient client, ConsumerStore store, ConsumerId id) {
    Optional<ConsumerState> stored = Optional.empty();
    try {
      stored = store.read(id);
      return stored.map(state -> measure(client, store, state));
    } catch (CapstanException e) {
      return Optional.of(
          new ConsumerStatus(
              id,
              e.failure() == Failure.REVISION_COMPACTED ? "needs-reset" : "unknown",
              stored.map(state -> state.alive().size()).orElse(null),
              null,
              e.error().getMessage(),
              stored.map(ConsumerState::failing).orElse(List.of())));
    }
  }

  private static ConsumerStatus measure(
      CapstanClient client, ConsumerStore store, ConsumerState state) {
    Duration lag =
        new ConsumerFeed(client, store, state.id(), state.record()).lag(state.bookmark());
    String error =
        state.alive().stream()
            .map(state.errors()::get)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null);
    List<FailedChange> failing = state.failing();
    String working = FeedBookmarks.isScanning(state.bookmark()) ? "scanning" : "running";
    String active = error == null && failing.isEmpty() ? working : "failing";
    return new ConsumerStatus(
        state.id(),
        state.alive().isEmpty() ? "stopped" : active,
        state.alive().size(),
        lag.toMillis(),
        error,
        failing);
  }

  /** Returns the part that a diagnosis uses, without the errors, which may contain keys. */
  public Observations.Consumer observed() {
    return new Observations.Consumer(
        id.keyspace(), id.name(), state, lagMillis == null ? 0 : lagMillis);
  }
}
