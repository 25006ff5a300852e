package io.capstan.server.eventual.slice;

import com.google.protobuf.ByteString;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.SliceDigest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * The computation of local slice digests for {@code kv admin digest}. Only one run is active at a
 * time. Callers that arrive during a run share the next one, because digests from the current run
 * may predate their request. The executor is released between slices. Thread-safe.
 */
public final class SliceDigests {
  private final String self;
  private final Supplier<ClusterState> view;
  private final SliceRows rows;
  private final IntPredicate hasDeferred;
  private final BackgroundScans scans;
  // The most recently requested run, and whether it has started. Guarded by this.
  private CompletableFuture<List<SliceDigest>> run = CompletableFuture.completedFuture(List.of());
  private boolean started = true;

  /** Creates an idle instance. It reads rows on the threads of {@code scans}. */
  public SliceDigests(
      String self,
      Supplier<ClusterState> view,
      SliceRows rows,
      IntPredicate hasDeferred,
      BackgroundScans scans) {
    this.self = self;
    this.view = view;
    this.rows = rows;
    this.hasDeferred = hasDeferred;
    this.scans = scans;
  }

  /**
   * Returns a digest of each slice over all EVENTUAL keyspaces, computed after this call. Omits
   * slices with deferred writes, whose rows are incomplete.
   */
  public synchronized CompletionStage<List<SliceDigest>> take() {
    if (started) {
      started = false;
      run = run.handle((digests, failure) -> digests).thenCompose(before -> begin());
    }
    return run;
  }

  private CompletableFuture<List<SliceDigest>> begin() {
    synchronized (this) {
      started = true;
    }
    ClusterState state = view.get();
    BackgroundScans.Scan scan = scans.beginDigest("EVENTUAL rows", 0);
    List<SliceDigest> digests = new ArrayList<>();
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    for (int each = 0; each < state.metadata().getSlicesCount(); each++) {
      int slice = each;
      if (state.replicasOfSlice(slice).contains(self)) {
        done =
            done.thenRunAsync(
                () -> digest(state, slice, scan).ifPresent(digests::add), scans.threads());
      }
    }
    return done.whenComplete((all, failure) -> scan.close()).thenApply(all -> List.copyOf(digests));
  }

  private Optional<SliceDigest> digest(ClusterState state, int slice, BackgroundScans.Scan scan) {
    if (hasDeferred.test(slice)) {
      return Optional.empty();
    }
    SliceSum sum = SliceSum.EMPTY;
    for (Keyspace keyspace : state.metadata().getKeyspacesList()) {
      if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
        int incarnation = keyspace.getIncarnation();
        long purgedMillis = state.purgedMillis(incarnation, slice);
        sum = sum.plus(rows.sum(incarnation, slice, purgedMillis, scan::read));
      }
    }
    return Optional.of(
        SliceDigest.newBuilder()
            .setSlice(slice)
            .setRows(sum.rows())
            .setSum(
                ByteString.copyFrom(
                    ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(sum.high())
                        .putLong(sum.low())
                        .flip()))
            .build());
  }
}
