package io.capstan.server.cluster.conversion;

import io.capstan.log.v1.ConversionRecord;
import io.capstan.protocol.Conversions;
import io.capstan.runtime.Futures;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.ConversionProgress;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The task that drives every running conversion while this node leads the metadata group. It does
 * nothing unless the metadata has a conversion. Thread-safe.
 */
public final class ConversionDriver implements AutoCloseable {
  /** The longest time for which a new leader leaves a keyspace paused. */
  private static final Duration POLL = Duration.ofMillis(100);

  private final ConversionContext context;
  private final MemberRollout rollout;
  private final Map<Long, ConversionJob> jobs = new ConcurrentSkipListMap<>();
  private final AtomicBoolean isPolling = new AtomicBoolean();
  private volatile boolean isClosed;

  public ConversionDriver(ConversionContext context, MemberRollout rollout) {
    this.context = context;
    this.rollout = rollout;
  }

  /** Starts to follow the view. */
  public void start() {
    context.view().listen(state -> wakeUp());
  }

  private void wakeUp() {
    if (hasWork() && isPolling.compareAndSet(false, true)) {
      context.executor().execute(this::poll);
    }
  }

  private boolean hasWork() {
    return !isClosed && context.view().get().metadata().getConversionsCount() > 0;
  }

  private void poll() {
    try {
      ClusterState state = context.view().get();
      for (ConversionRecord record : state.metadata().getConversionsList()) {
        if (!jobs.containsKey(record.getId()) && isDriving()) {
          drive(ConversionRecords.source(state, record).orElseThrow(), record);
        }
      }
    } finally {
      context
          .timers()
          .schedule(
              POLL,
              () -> {
                isPolling.set(false);
                wakeUp();
              });
    }
  }

  private void drive(Keyspace source, ConversionRecord record) {
    var job = new ConversionJob(context, rollout, this::isDriving, source, record);
    jobs.put(record.getId(), job);
    Futures.reportFailure(
        job.execute().whenComplete((done, failure) -> jobs.remove(record.getId())));
  }

  private boolean isDriving() {
    return !isClosed && context.leadsMetadata().getAsBoolean();
  }

  /** Returns the progress of the conversions that this node drives. */
  public List<ConversionProgress> progress() {
    ClusterState state = context.view().get();
    return jobs.values().stream()
        .map(ConversionJob::progress)
        .filter(each -> isDriving() && ConversionRecords.find(state, each.getId()).isPresent())
        .toList();
  }

  /**
   * Returns a value for each keyspace with a conversion: 1 if that has failed, or waits while this
   * node drives it, and otherwise 0.
   */
  public Map<String, Long> stuck() {
    Map<String, Long> stuck = new HashMap<>();
    for (Keyspace keyspace : context.view().get().metadata().getKeyspacesList()) {
      if (keyspace.hasConversion()) {
        stuck.put(keyspace.getName(), Conversions.isRunning(keyspace) ? 0L : 1L);
      }
    }
    progress().stream()
        .filter(each -> !each.getWaitingFor().isEmpty())
        .forEach(each -> stuck.put(each.getKeyspace(), 1L));
    return stuck;
  }

  /** Stops driving. The next leader continues the conversions. */
  @Override
  public void close() {
    isClosed = true;
  }
}
