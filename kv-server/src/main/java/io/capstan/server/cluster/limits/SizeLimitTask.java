package io.capstan.server.cluster.limits;

import static java.util.Objects.requireNonNull;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.SizeVerdicts;
import io.capstan.protocol.SizeLimits;
import io.capstan.ring.KeyspaceSize;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.SpaceReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task that compares the logical sizes of keyspaces with their limits, and commits the changes
 * of {@code Keyspace.over_limit}. It acts only on the leader of the metadata group, and sends
 * nothing unless a keyspace has a limit. A keyspace of unknown size keeps its flag.
 *
 * <p>Thread-safe. Rounds do not overlap.
 */
public final class SizeLimitTask {
  private static final Logger LOG = LoggerFactory.getLogger(SizeLimitTask.class);

  /** The time from the end of one round to the start of the next. */
  static final Duration PAUSE = Duration.ofSeconds(2);

  private static final GetNodeStatusRequest SPACE =
      GetNodeStatusRequest.newBuilder().setSpace(true).setLimitedOnly(true).build();

  private final Supplier<ClusterState> cluster;
  private final BooleanSupplier leadsMetadata;
  private final BiFunction<String, GetNodeStatusRequest, CompletionStage<GetNodeStatusResponse>>
      statusOfNode;
  private final Function<MetadataCommand, CompletionStage<MetadataResult>> propose;
  private final Ticker ticker;
  private final AtomicBoolean busy = new AtomicBoolean();
  private volatile long dueNanos;

  /** The latest known size of each keyspace with a limit, by incarnation. */
  private volatile Map<Integer, Long> sizes = Map.of();

  /** The flags as this leader last saw them, by incarnation. */
  private volatile Map<Integer, Flag> seen = Map.of();

  /** A flag, and the time at which this leader first saw it with that value. */
  private record Flag(boolean isOver, long sinceNanos) {}

  public SizeLimitTask(
      Supplier<ClusterState> cluster,
      BooleanSupplier leadsMetadata,
      BiFunction<String, GetNodeStatusRequest, CompletionStage<GetNodeStatusResponse>> statusOfNode,
      Function<MetadataCommand, CompletionStage<MetadataResult>> propose,
      Ticker ticker) {
    this.cluster = cluster;
    this.leadsMetadata = leadsMetadata;
    this.statusOfNode = statusOfNode;
    this.propose = propose;
    this.ticker = ticker;
    this.dueNanos = ticker.nanos();
  }

  /** Starts a round if one is due. Called periodically; never blocks. */
  public void run() {
    ClusterState state = cluster.get();
    List<Keyspace> limited = leadsMetadata.getAsBoolean() ? limited(state) : List.of();
    if (limited.isEmpty()) {
      sizes = Map.of();
      seen = Map.of();
    } else if (ticker.nanos() - dueNanos >= 0 && busy.compareAndSet(false, true)) {
      observe(limited);
      Futures.onCompletion(
          CompletableFuture.completedFuture(state)
              .thenCompose(this::reports)
              .thenCompose(reports ->
                  judge(
                      limited,
                      KeyspaceSize.of(
                          limited, reports.stream().map(this::sinceLastFlip).toList()))),
          (done, failure) -> {
            if (failure != null) {
              LOG.info(
                  "Checking the size limits failed, and will be repeated: {}",
                  CapstanException.from(failure).getMessage());
            }
            dueNanos = ticker.nanos() + PAUSE.toNanos();
            busy.set(false);
          });
    }
  }

  private static List<Keyspace> limited(ClusterState state) {
    return state.metadata().getKeyspacesList().stream()
        .filter(keyspace -> keyspace.getOptions().getMaxBytes() != 0)
        .toList();
  }

  private void observe(List<Keyspace> limited) {
    Map<Integer, Flag> now = new HashMap<>();
    for (Keyspace keyspace : limited) {
      Flag before = seen.get(keyspace.getIncarnation());
      boolean isSame = before != null && before.isOver() == keyspace.getOverLimit();
      now.put(
          keyspace.getIncarnation(),
          isSame ? requireNonNull(before) : new Flag(keyspace.getOverLimit(), ticker.nanos()));
    }
    seen = now;
  }

  /** Drops the outdated figures from before a flag last changed, which would change it back. */
  private SpaceReport sinceLastFlip(SpaceReport report) {
    SpaceReport.Builder recent = SpaceReport.newBuilder();
    for (KeyspaceSpace space : report.getKeyspacesList()) {
      Flag flag = seen.get(space.getIncarnation());
      long ageNanos = Duration.ofMillis(space.getSizesAgeMillis()).toNanos();
      if (flag != null && ageNanos <= ticker.nanos() - flag.sinceNanos()) {
        recent.addKeyspaces(space);
      }
    }
    return recent.build();
  }

  /** Asks all members. One that does not respond has an empty report. */
  private CompletionStage<List<SpaceReport>> reports(ClusterState state) {
    List<CompletableFuture<SpaceReport>> reports =
        state.nodes().stream()
            .map(node -> statusOfNode.apply(node.getId(), SPACE).toCompletableFuture())
            .map(status -> status.thenApply(GetNodeStatusResponse::getSpace))
            .map(report -> report.exceptionally(silence -> SpaceReport.getDefaultInstance()))
            .toList();
    return CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> reports.stream().map(CompletableFuture::join).toList());
  }

  private CompletionStage<Void> judge(List<Keyspace> limited, Map<String, KeyspaceSize> measured) {
    Map<Integer, Long> latest = new HashMap<>(sizes);
    latest.keySet().retainAll(limited.stream().map(Keyspace::getIncarnation).toList());
    Map<Keyspace, Long> changed = new HashMap<>();
    for (Keyspace keyspace : limited) {
      KeyspaceSize size = requireNonNull(measured.get(keyspace.getName()));
      size.bytes().ifPresent(known -> latest.put(keyspace.getIncarnation(), known));
      // In doubt, the flag stays as it is.
      OptionalLong bytes = keyspace.getOverLimit() ? size.bytesAtMost() : size.bytesAtLeast();
      if (bytes.isPresent()
          && SizeLimits.isOver(keyspace, bytes.getAsLong()) != keyspace.getOverLimit()) {
        changed.put(keyspace, bytes.getAsLong());
      }
    }
    sizes = Map.copyOf(latest);
    return changed.isEmpty() ? CompletableFuture.completedFuture(null) : flip(changed);
  }

  /** Inverts the flags of keyspaces, which are given with their sizes. */
  private CompletionStage<Void> flip(Map<Keyspace, Long> changed) {
    SizeVerdicts.Builder verdicts = SizeVerdicts.newBuilder();
    for (Keyspace keyspace : changed.keySet()) {
      verdicts
          .addVerdictsBuilder()
          .setKeyspaceIncarnation(keyspace.getIncarnation())
          .setMaxBytes(keyspace.getOptions().getMaxBytes())
          .setOverLimit(!keyspace.getOverLimit());
    }
    return propose
        .apply(MetadataCommand.newBuilder().setSetOverLimit(verdicts).build())
        .thenAccept(result ->
            changed.forEach((before, bytes) ->
                result.getMetadata().getKeyspacesList().stream()
                    .filter(after -> after.getIncarnation() == before.getIncarnation())
                    .filter(after -> after.getOverLimit() != before.getOverLimit())
                    .forEach(after -> log(after, bytes))));
  }

  private static void log(Keyspace keyspace, long bytes) {
    if (keyspace.getOverLimit()) {
      LOG.warn("With {} bytes, {}", bytes, SizeLimits.describe(keyspace));
    } else {
      LOG.info("With {} bytes, keyspace '{}' accepts all writes again", bytes, keyspace.getName());
    }
  }

  public void watch(Metrics metrics) {
    metrics.watchByKeyspace(Metric.KEYSPACE_LIMIT_USED, this::percentages, Math::max);
    metrics.watchByKeyspace(Metric.KEYSPACE_OVER_LIMIT, this::flags, Math::max);
  }

  private Map<String, Long> percentages() {
    Map<String, Long> percentages = new HashMap<>();
    for (Keyspace keyspace : limited(cluster.get())) {
      Long bytes = sizes.get(keyspace.getIncarnation());
      if (bytes != null) {
        percentages.put(keyspace.getName(), bytes * 100 / keyspace.getOptions().getMaxBytes());
      }
    }
    return percentages;
  }

  private Map<String, Long> flags() {
    return limited(cluster.get()).stream()
        .collect(Collectors.toMap(Keyspace::getName, each -> each.getOverLimit() ? 1L : 0L));
  }
}
