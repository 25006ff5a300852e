package io.capstan.server.cluster.conversion;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ConversionRecord;
import io.capstan.peer.v1.EventualReply;
import io.capstan.peer.v1.EventualStep;
import io.capstan.peer.v1.ListChanges;
import io.capstan.server.cluster.conversion.TrackerCursor.Marks;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.metadata.ClusterState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The source of a conversion from an EVENTUAL keyspace. It lists the marks of every member's change
 * tracker, and reads their rows. The trackers keep each mark until its rows are written, so a later
 * run needs no position.
 */
public final class EventualSource implements ConversionSource {
  public static final int ROWS_PER_BATCH = 8000;

  private final ConversionRecord conversion;
  private final AllReplicas replicas;
  private final int rowsPerBatch;
  private final ChangedKeys keys;
  private final SliceScans scans;
  private final Map<String, TrackerCursor> cursors = new HashMap<>();

  /** The slices that are marked whole, and whose scans have yet to begin. */
  private final Set<Integer> waiting = new TreeSet<>();

  /** True if the latest listing left out no key. */
  private boolean hasListedAll;

  private long fenceEpoch;

  /** The marks that the members listed when they were fenced, until the next batch takes them. */
  private @Nullable Map<String, EventualReply> listedAtFence;

  private volatile long latestStampMillis;

  public EventualSource(ConversionRecord conversion, AllReplicas replicas, int rowsPerBatch) {
    this.conversion = conversion;
    this.replicas = replicas;
    this.rowsPerBatch = rowsPerBatch;
    this.keys = new ChangedKeys(replicas);
    this.scans = new SliceScans(replicas, conversion.getSource());
  }

  @Override
  public CompletionStage<Batch> next() {
    return replicas.start(state -> {
      if (!keys.isEmpty()) {
        return read(false);
      }
      Map<String, EventualReply> listed = listedAtFence;
      listedAtFence = null;
      return (listed == null ? list(state) : CompletableFuture.completedFuture(listed))
          .thenCompose(this::plan)
          .thenCompose(planned -> read(true));
    });
  }

  @Override
  public CompletionStage<?> fence(ClusterState paused) {
    return replicas.start(state -> {
      fenceEpoch = paused.eventual(conversion.getSource()).getFenceEpoch();
      // Unread keys or open scans would make the listing obsolete before it is used.
      boolean isIdle = keys.isEmpty() && scans.slices().isEmpty();
      return list(state.epoch() < paused.epoch() ? paused : state)
          .thenAccept(listed -> listedAtFence = isIdle ? listed : null);
    });
  }

  @Override
  public long latestVersion() {
    return latestStampMillis;
  }

  private CompletionStage<Map<String, EventualReply>> list(ClusterState state) {
    List<Integer> scanning = scans.slices();
    return replicas.step(
        state,
        conversion.getSource(),
        node -> {
          TrackerCursor cursor = cursors.get(node);
          return EventualStep.newBuilder()
              .setList(
                  (cursor == null ? ListChanges.newBuilder() : cursor.request())
                      .setTarget(conversion.getTarget())
                      .setRun(conversion.getRun())
                      .setFenceEpoch(fenceEpoch)
                      .addAllScanning(scanning)
                      .setLatestStampMillis(latestStampMillis));
        });
  }

  /** Begins scans of the listed slices, and queues the listed keys that those do not cover. */
  private CompletionStage<Void> plan(Map<String, EventualReply> listed) {
    List<Integer> scanning = scans.slices();
    hasListedAll = scanning.isEmpty() && listed.values().stream().noneMatch(EventualReply::getMore);
    waiting.clear();
    listed.forEach((node, reply) -> {
      TrackerCursor cursor = cursors.get(node);
      if (cursor == null || cursor.tracker() != reply.getTracker()) {
        cursors.put(node, new TrackerCursor(reply.getTracker()));
      }
      waiting.addAll(reply.getWholeList());
      latestStampMillis = Math.max(latestStampMillis, reply.getLatestStampMillis());
    });
    scanning.forEach(waiting::remove);
    return scans
        .begin(waiting, slice -> allMarks(listed, slice))
        .thenAccept(begun -> {
          waiting.removeAll(begun);
          listed.forEach((node, reply) -> queueKeys(node, reply, begun));
        });
  }

  private List<Marks> allMarks(Map<String, EventualReply> listed, int slice) {
    List<Marks> marks = new ArrayList<>();
    listed.forEach((node, reply) ->
        marks.add(new Marks(cursor(node), slice, reply.getSequence(), reply.getSequence())));
    return marks;
  }

  private void queueKeys(String node, EventualReply reply, Set<Integer> scanned) {
    for (EventualReply.Keys changed : reply.getChangedList()) {
      int slice = changed.getSlice();
      if (!scanned.contains(slice)) {
        keys.add(
            changed.getKeysList().stream()
                .map(key -> new ReplicaKey(conversion.getSource(), slice, key))
                .toList(),
            new Marks(cursor(node), slice, changed.getThrough(), 0));
      }
    }
  }

  private TrackerCursor cursor(String node) {
    return requireNonNull(cursors.get(node));
  }

  /** Reads a batch. {@code isListed} is true if the marks were listed for this batch. */
  private CompletionStage<Batch> read(boolean isListed) {
    ReadRows batch = new ReadRows(rowsPerBatch);
    // Each listing advances the scans first, so that a stream of changes cannot starve them.
    return (isListed ? scans.readInto(batch) : CompletableFuture.<Void>completedFuture(null))
        .thenCompose(scanned -> keys.readInto(batch))
        .thenApply(done -> finish(batch, isListed));
  }

  private Batch finish(ReadRows batch, boolean isListed) {
    var unused = replicas.requireStable();
    latestStampMillis = Math.max(latestStampMillis, batch.latestStampMillis());
    List<Marks> covered = batch.covered();
    covered.forEach(Marks::read);
    boolean scanned = waiting.isEmpty() && scans.slices().isEmpty();
    return new Batch(
        batch.rows(),
        scanned,
        scanned && isListed && hasListedAll && keys.isEmpty(),
        ByteString.EMPTY,
        () -> {
          covered.forEach(Marks::written); // The next listing tells the members.
          return CompletableFuture.completedFuture(null);
        });
  }
}
