package io.capstan.sim;

import io.capstan.log.v1.Batch;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.Staging;
import io.capstan.sim.environment.SimulatedDisk;
import io.capstan.v1.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The rows of a node, with a planted bug. */
abstract class AlteredRows implements RowStore {
  private static final int BATCHES_PER_MISTAKE = 10;

  private final RowStore own;
  private int batches;

  private AlteredRows(RowStore own) {
    this.own = own;
  }

  final boolean isMistakeDue() {
    return batches % BATCHES_PER_MISTAKE == 0;
  }

  private static boolean isRow(byte[] key) {
    return RowKey.parse(key).kind() == RowKey.Kind.ROW;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return own.get(key);
  }

  @Override
  public void write(Batch batch) {
    batches++;
    own.write(batch);
  }

  @Override
  public View snapshot() {
    return own.snapshot();
  }

  @Override
  public void flush() {
    own.flush();
  }

  @Override
  public CompletionStage<Void> beginFlush() {
    return own.beginFlush();
  }

  @Override
  public void reopen() {
    own.reopen();
  }

  @Override
  public void close() {
    own.close();
  }

  /**
   * Simulates two unsynchronized writers: occasionally, a batch is merged with the rows from before
   * the previous batch. Readers see the current rows.
   */
  static final class Unlocked extends AlteredRows {
    private View beforeLastBatch;

    Unlocked(RowStore own) {
      super(own);
      beforeLastBatch = own.snapshot();
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      return isMistakeDue() && isMerging() && isRow(key)
          ? beforeLastBatch.get(key)
          : super.get(key);
    }

    private static boolean isMerging() {
      return StackWalker.getInstance()
          .walk(frames ->
              frames
                  .limit(3)
                  .anyMatch(frame -> frame.getClassName().endsWith(".ReadAhead$Lookups")));
    }

    @Override
    public void write(Batch batch) {
      beforeLastBatch = snapshot();
      super.write(batch);
    }
  }

  /** Skips a sync if nothing was written since the previous one ended, rather than began. */
  static final class CoveredByRunningSync extends AlteredRows {
    private boolean isDirty;

    CoveredByRunningSync(RowStore own) {
      super(own);
    }

    @Override
    public void write(Batch batch) {
      super.write(batch);
      isDirty = true;
    }

    @Override
    public CompletionStage<Void> beginFlush() {
      return isDirty
          ? super.beginFlush().thenRun(() -> isDirty = false)
          : CompletableFuture.completedFuture(null);
    }
  }

  /** Applies deferred writes before an ingestion, which then overrides them. */
  static final class MergedBeforeIngestion extends AlteredRows {
    MergedBeforeIngestion(RowStore own) {
      super(own);
    }

    @Override
    public Staging stage() {
      Staging staging = super.stage();
      List<byte[]> keys = new ArrayList<>();
      return new Staging() {
        @Override
        public void add(byte[] key, byte[] value) {
          keys.add(key);
          staging.add(key, value);
        }

        @Override
        public void ingest() {
          keys.forEach(MergedBeforeIngestion.this::applyDeferred);
          staging.ingest();
        }
      };
    }

    private void applyDeferred(byte[] key) {
      byte[] deferred = SimulatedDisk.deferredKey(key);
      byte[] value = get(deferred);
      if (value != null) {
        write(
            new Batch()
                .delete(deferred)
                .put(key, RowCodec.encode(key, RowCodec.decode(deferred, value))));
      }
    }
  }

  /** Occasionally removes a tombstone without a purge decision by the cluster. */
  static final class PurgedAlone extends AlteredRows {
    PurgedAlone(RowStore own) {
      super(own);
    }

    @Override
    public void write(Batch batch) {
      super.write(batch);
      for (Change change : batch.changes()) {
        if (isMistakeDue()
            && change instanceof Change.Put put
            && isRow(put.key())
            && RowCodec.decode(put.key(), put.value()).isDeleted()) {
          super.write(new Batch().delete(put.key()));
        }
      }
    }
  }
}
