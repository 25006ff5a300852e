package io.capstan.client.shell.admin;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.capstan.client.CapstanClient;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.shell.admin.consumer.ConsumerStatus;
import io.capstan.diagnosis.Observations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Timers;
import io.capstan.stopping.StopSurvey;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HeldSnapshot;
import io.capstan.v1.HeldSnapshots;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** The requests behind {@code kv doctor}. They run in parallel, and need no leader. Single use. */
public final class ClusterSurvey {
  /**
   * The results of the survey.
   *
   * @param notChecked one sentence for each part that could not be fetched
   */
  public record Result(
      Observations observations, List<IndexStatus> indexes, List<String> notChecked) {}

  private final CapstanClient client;
  private final Duration timeout;
  private final Set<String> notChecked = new ConcurrentSkipListSet<>();

  public ClusterSurvey(CapstanClient client, Duration timeout) {
    this.client = client;
    this.timeout = timeout;
  }

  /**
   * Fetches the members, and then waits at most the timeout for everything else.
   *
   * @throws CompletionException if no node describes the cluster
   */
  public Result run() {
    GetClusterResponse cluster = client.cluster().toCompletableFuture().join().toProto();
    var pendingStatuses = askAll(cluster, this::status);
    var pendingSnapshots = askAll(cluster, client.admin()::heldSnapshots);
    var pendingConsumers = bounded(consumers(cluster));
    var pendingIndexes = bounded(indexes(cluster));
    List<GetNodeStatusResponse> statuses = new ArrayList<>();
    List<HeldSnapshot> snapshots = new ArrayList<>();
    pendingStatuses.forEach((node, pending) -> {
      GetNodeStatusResponse status = pending.exceptionally(silent -> null).join();
      CompletableFuture<HeldSnapshots> held = pendingSnapshots.get(node);
      if (status != null && held != null) {
        statuses.add(status);
        await("Held snapshots", held).ifPresent(own -> snapshots.addAll(own.getSnapshotsList()));
      }
    });
    var consumers = await("Consumers", pendingConsumers).orElse(List.of());
    var indexes = await("Indexes", pendingIndexes).orElse(List.of());
    return new Result(
        new Observations(cluster, statuses, Clocks.system().millis(), snapshots, consumers),
        indexes,
        List.copyOf(notChecked));
  }

  private <T> Map<String, CompletableFuture<T>> askAll(
      GetClusterResponse cluster, Function<String, CompletionStage<T>> request) {
    Map<String, CompletableFuture<T>> pending = new LinkedHashMap<>();
    for (Node node : cluster.getNodesList()) {
      pending.put(node.getId(), bounded(request.apply(node.getId())));
    }
    return pending;
  }

  private <T> CompletableFuture<T> bounded(CompletionStage<T> request) {
    return Timers.system().failAfter(timeout, request.toCompletableFuture());
  }

  private CompletionStage<GetNodeStatusResponse> status(String node) {
    // A probe waits for silent peers, which would make a healthy node miss a short timeout.
    boolean probe = timeout.compareTo(StopSurvey.PROBE_TIMEOUT) >= 0;
    GetNodeStatusRequest basic = Observations.REQUEST.toBuilder().setProbe(probe).build();
    return client
        .admin()
        .nodeStatus(node, basic.toBuilder().setHotKeys(true).setSettings(true).build())
        .exceptionallyCompose(failure -> {
          if (CapstanException.from(failure).failure() != Failure.PERMISSION_DENIED) {
            return failedFuture(failure);
          }
          notChecked.add("Hot keys and settings, because " + reason(failure));
          return client.admin().nodeStatus(node, basic);
        });
  }

  private CompletionStage<List<Observations.Consumer>> consumers(GetClusterResponse cluster) {
    String store = ConsumerStore.DEFAULT_KEYSPACE;
    if (cluster.getKeyspacesList().stream().noneMatch(each -> each.getName().equals(store))) {
      return CompletableFuture.completedFuture(List.of());
    }
    return CompletableFuture.supplyAsync(
        () ->
            ConsumerStatus.list(client, new ConsumerStore(client, store)).stream()
                .map(ConsumerStatus::observed)
                .toList(),
        task -> Threads.daemon("kv-doctor-consumers", task).start());
  }

  private CompletionStage<List<IndexStatus>> indexes(GetClusterResponse cluster) {
    return cluster.getKeyspacesList().stream()
            .anyMatch(keyspace -> keyspace.getIndexes().getIndexesCount() > 0)
        ? client.admin().listIndexes("", timeout)
        : CompletableFuture.completedFuture(List.of());
  }

  private <T> Optional<T> await(String subject, CompletableFuture<T> pending) {
    try {
      return Optional.of(pending.join());
    } catch (CompletionException e) {
      notChecked.add(subject + ", because " + reason(e));
      return Optional.empty();
    }
  }

  private static String reason(Throwable failure) {
    if (failure.getCause() instanceof TimeoutException) {
      return "the cluster did not answer in time.";
    }
    Failure cause = CapstanException.from(failure).failure();
    return switch (cause) {
      case PERMISSION_DENIED -> "your role does not permit it.";
      case VERSION_UNSUPPORTED -> "a node's release does not report them.";
      default -> "the request failed with " + cause + ".";
    };
  }
}
