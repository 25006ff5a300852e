package io.capstan.server.core.feed;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.log.v1.FeedBatch;
import io.capstan.log.v1.FeedBatchSummary;
import io.capstan.log.v1.FeedConfig;
import io.capstan.log.v1.FeedFloors;
import io.capstan.log.v1.FeedHead;
import io.capstan.log.v1.FeedHeadOrBuilder;
import io.capstan.log.v1.FeedItem;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.history.History;
import io.capstan.server.core.history.Records;
import io.capstan.v1.Change;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.SliceRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/** The changes that one entry makes to one feed. Confined to the apply thread. */
public final class FeedWriter {
  private static final int BATCH_BYTES = 64 << 10;

  /** The approximate size of a batch's keys, checksums and summary. */
  static final int OVERHEAD_BYTES = 80;

  /** The batches that an entry may trim, beyond as many as it adds. */
  private static final int TRIMMED_BATCHES = 1000;

  // Trimming starts late or goes further than necessary, so that most entries skip it.
  private static final long TRIM_DELAY_MILLIS = 1000;
  private static final int SPARE_BYTES_DIVISOR = 64;

  private static final int RESETS_MAX = 16;

  private final Records.Writable records;
  private final FeedHead.Builder head;
  private final long shardMillis;
  private final long wallMillis;
  private final long endBefore;
  private final List<ByteString> changedKeys = new ArrayList<>();
  private final FeedBatch.Builder batch = FeedBatch.newBuilder();
  private long batchPosition;
  private int batchBytes;
  private int addedBatches;
  private boolean interrupted;

  /** Opens a feed at a shard time, which is also given as wall-clock time. */
  public FeedWriter(Records.Writable records, FeedHead head, long shardMillis, long wallMillis) {
    this.records = records;
    this.head = head.toBuilder();
    this.shardMillis = shardMillis;
    this.wallMillis = wallMillis;
    this.endBefore = head.getEnd();
  }

  /** Returns the shard time at which a feed needs trimming, or {@link Long#MAX_VALUE}. */
  public static long dueMillis(FeedHeadOrBuilder head) {
    FeedSettings settings = head.getConfig().getSettings();
    if (head.getBytes() == 0) {
      return Long.MAX_VALUE;
    }
    return head.getBytes() > settings.getMaxBytes()
        ? 0
        : head.getOldestMillis() + settings.getRetentionMillis() + TRIM_DELAY_MILLIS;
  }

  /** Returns the size to which a feed is trimmed once it exceeds its limit. */
  public static long bytesAfterTrimming(long limit) {
    return limit - limit / SPARE_BYTES_DIVISOR;
  }

  public FeedHead head() {
    return head.build();
  }

  /** Adopts newer settings. Only a new id starts the feed. */
  public void configure(FeedConfig config) {
    FeedSettings before = head.getConfig().getSettings();
    FeedSettings after = config.getSettings();
    if (after.getVersion() > before.getVersion()) {
      boolean isOn = after.getRetentionMillis() > 0;
      if (after.getId() != before.getId() || !isOn) {
        stop();
        head.setRunning(isOn);
      }
      head.setConfig(config);
    }
  }

  /** Discards all changes, and records none until the feed gets another id. */
  public void stop() {
    batch.clear();
    batchBytes = 0;
    if (head.getRunning()) {
      records.deletePrefix(FeedKeys.of(head).prefix());
    }
    head.clearRunning().clearBytes().clearOldest().clearOldestMillis().clearFloor();
    interruptReaders();
  }

  /** Makes waiting readers read again. Moving the end also reaches those that are about to wait. */
  public void interruptReaders() {
    head.setEnd(Positions.endAfter(head.getEnd()));
    interrupted = true;
  }

  /** Records times to which a commit clock was set back, and keeps the latest. */
  public void addResets(List<Long> millis) {
    var resets = new TreeSet<>(head.getResetMillisList());
    resets.addAll(millis);
    while (resets.size() > RESETS_MAX) {
      resets.pollFirst();
    }
    head.clearResetMillis().addAllResetMillis(resets);
  }

  /** Appends a change, and assigns its slice and position. */
  public void append(Change.Builder change, FeedEvent.Builder event) {
    int slice = ShardLayout.sliceOf(head.getConfig().getHashTags(), change.getKey().toByteArray());
    if (batch.getChangesCount() == 0) {
      batchPosition = Positions.ofBatch(head.getEnd(), wallMillis, slice);
      head.setEnd(Positions.endAfter(batchPosition));
    }
    Change built =
        change
            .setEvent(event.setSlice(slice).setPosition(batchPosition + batch.getChangesCount()))
            .build();
    batch.addChanges(built);
    batchBytes += built.getSerializedSize();
    changedKeys.add(built.getKey());
    if (batchBytes >= BATCH_BYTES || batch.getChangesCount() == Positions.BATCH_CHANGES_MAX) {
      endBatch();
    }
  }

  private void endBatch() {
    if (batch.getChangesCount() > 0) {
      store(batch.build(), shardMillis);
      batch.clear();
      batchBytes = 0;
    }
  }

  private void store(FeedBatch stored, long millis) {
    long position = Positions.of(stored);
    byte[] slices = new byte[stored.getChangesCount()];
    byte[] ordinals = new byte[slices.length];
    for (int i = 0; i < slices.length; i++) {
      slices[i] = (byte) stored.getChanges(i).getEvent().getSlice();
      ordinals[i] = (byte) stored.getChanges(i).getEvent().getPosition();
    }
    FeedKeys keys = FeedKeys.of(head);
    records.put(keys.batch(position), stored);
    records.put(
        keys.summary(position),
        FeedBatchSummary.newBuilder()
            .setShardTimeMillis(millis)
            .setBytes(stored.getSerializedSize())
            .setSlices(UnsafeByteOperations.unsafeWrap(slices))
            .setOrdinals(UnsafeByteOperations.unsafeWrap(ordinals))
            .build());
    if (head.getBytes() == 0 || position <= head.getOldest()) {
      head.setOldest(position).setOldestMillis(millis);
    }
    head.setBytes(head.getBytes() + OVERHEAD_BYTES + stored.getSerializedSize());
    addedBatches++;
  }

  /** Merges a part of another shard's feed. Repeating a part has no effect. */
  public void merge(FeedItem item, SliceRange slices) {
    endBatch(); // later changes must get positions above the source's
    FeedHead source = item.getHead();
    configure(source.getConfig());
    if (!head.getRunning() || !FeedKeys.of(source).equals(FeedKeys.of(head))) {
      return;
    }
    head.setEnd(Math.max(head.getEnd(), source.getEnd()));
    addResets(source.getResetMillisList());
    if (!source.getRunning()) {
      stop();
    } else if (item.hasBatch()) {
      merge(item.getBatch());
    } else if (item.hasFloors()) {
      FeedFloors.Builder floors = floors();
      for (int slice = slices.getFirst(); slice < SliceRanges.end(slices); slice++) {
        raise(floors, slice, item.getFloors().getPositions(slice));
      }
      records.put(FeedKeys.of(head).floors(), floors.build());
    }
  }

  /** The shard can have other parts of the batch, which an earlier split has divided. */
  private void merge(FeedBatch part) {
    FeedBatch known = records.get(FeedKeys.of(head).batch(Positions.of(part)), FeedBatch.parser());
    List<Change> changes = new ArrayList<>(part.getChangesList());
    if (known != null) {
      changes.addAll(known.getChangesList());
      head.setBytes(head.getBytes() - OVERHEAD_BYTES - known.getSerializedSize());
    }
    Map<Long, Change> union = new TreeMap<>();
    long latestMillis = 0;
    for (Change change : changes) {
      union.put(change.getEvent().getPosition(), change);
      latestMillis = Math.max(latestMillis, change.getEvent().getTimeMillis());
    }
    long ageMillis = Math.max(0, wallMillis - latestMillis);
    store(FeedBatch.newBuilder().addAllChanges(union.values()).build(), shardMillis - ageMillis);
  }

  /** Trims the feed if that is due, stores its head, and returns the notice for waiting readers. */
  public History.Added finish() {
    endBatch();
    if (dueMillis(head) <= shardMillis) {
      trim();
    }
    records.put(FeedKeys.HEAD, head.build());
    return new History.Added(endBefore, head.getEnd() - 1, changedKeys, false, interrupted, 0);
  }

  private void trim() {
    FeedSettings settings = head.getConfig().getSettings();
    long bytesMax = settings.getMaxBytes();
    bytesMax = head.getBytes() > bytesMax ? bytesAfterTrimming(bytesMax) : bytesMax;
    FeedKeys keys = FeedKeys.of(head);
    FeedFloors.Builder floors = floors();
    int quota = TRIMMED_BATCHES + addedBatches;
    for (var found :
        records.scan(
            keys.summary(head.getOldest()),
            keys.summary(head.getEnd()),
            TRIMMED_BATCHES / 4,
            FeedBatchSummary.parser())) {
      long millis = found.value().getShardTimeMillis();
      head.setOldest(FeedKeys.positionOf(found.key())).setOldestMillis(millis);
      boolean isRetained =
          head.getBytes() <= bytesMax && millis + settings.getRetentionMillis() > shardMillis;
      if (isRetained || quota-- == 0) {
        break;
      }
      remove(head.getOldest(), found.value(), floors);
    }
    records.put(keys.floors(), floors.build());
  }

  private void remove(long position, FeedBatchSummary summary, FeedFloors.Builder floors) {
    for (int i = 0; i < summary.getSlices().size(); i++) {
      raise(
          floors,
          Byte.toUnsignedInt(summary.getSlices().byteAt(i)),
          position + Byte.toUnsignedInt(summary.getOrdinals().byteAt(i)) + 1);
    }
    FeedKeys keys = FeedKeys.of(head);
    records.delete(keys.summary(position), summary.getSerializedSize());
    records.delete(keys.batch(position), summary.getBytes());
    head.setBytes(head.getBytes() - OVERHEAD_BYTES - summary.getBytes());
  }

  private FeedFloors.Builder floors() {
    return new FeedView(records, head.build()).floors().toBuilder();
  }

  private void raise(FeedFloors.Builder floors, int slice, long position) {
    floors.setPositions(slice, Math.max(floors.getPositions(slice), position));
    head.setFloor(Math.max(head.getFloor(), position));
  }
}
