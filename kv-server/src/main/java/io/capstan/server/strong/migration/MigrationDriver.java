package io.capstan.server.strong.migration;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.MigrationStep.Item;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.log.v1.RowCursor;
import io.capstan.log.v1.ShardChange;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.protocol.Feature;
import io.capstan.ring.ShardLayout;
import io.capstan.server.core.ShardTime;
import io.capstan.server.core.migration.MigrationRun;
import io.capstan.server.core.migration.MigrationRun.Stage;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.ShardTransition;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.ShardKeys;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOrigin.Predecessor;
import io.capstan.v1.Migration;
import io.capstan.v1.Mode;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The executor of one {@link MigrationRun}, which supplies each step's data and waits for its
 * outcome. Any failure ends the run. Confined to one thread.
 */
final class MigrationDriver {
  private static final int CHUNK_BYTES = 384 << 10;
  private static final int CHUNK_ITEMS = 2000;
  private static final int CHUNK_INDEX_WORK = 4 << 20;

  /** The number of rounds after which the slices are frozen even if many rows keep changing. */
  private static final int CATCH_UP_ROUNDS_MAX = 10;

  /** The limit on consecutive growing rounds, because further ones would lengthen the freeze. */
  private static final int GROWING_ROUNDS_MAX = 2;

  /** The driver's access to the cluster. The methods block, and throw if they fail. */
  interface Environment {
    /** Writes a step. A step for the source has been applied to the local replica on return. */
    WriteOutcome write(int shard, MigrationStep step);

    /** Writes a keyspace's index definitions, and returns true if all its indexes are ready. */
    boolean configureIndexes(int shard, Keyspace keyspace);

    /** Starts writing a chunk, and returns a function that blocks for its outcome. */
    Supplier<WriteOutcome> start(int shard, MigrationStep chunk);

    /** Returns the round trip to the most distant member. */
    long roundTripNanos();

    void propose(ShardChange change);

    /** Returns metadata that reflects every change committed before the call. */
    ClusterState latest();

    /** Returns this node's metadata, without waiting. */
    ClusterState known();

    /** Returns true if every member is known to have this epoch or a later one. */
    boolean allKnow(ClusterState state);

    /** Reports the key of the source that the copy or the cleanup has reached. */
    default void scanned(Stage stage, RowKey cursor) {}

    /** Yields to client requests after a unit of background work. */
    void pace();

    /** Throws if the local replica's rows may have been replaced, or the run should stop. */
    void checkRunning();
  }

  private final Migration migration;
  private final RecentChanges source;
  private final Environment environment;
  private final ChunkWindow window;
  private final List<Item> pending = new ArrayList<>();
  private final Map<Integer, Optional<Keyspace>> keyspaces = new HashMap<>();
  private ClusterState state;
  private MigrationRun run;
  private int pendingBytes;
  private long pendingIndexWork;
  private final ChunkIndexWork indexWork = new ChunkIndexWork();

  /** The epoch of the metadata from which {@link #indexWork} has its definitions. */
  private long indexesEpoch = -1;

  /** The export whose items are being sent. */
  private @Nullable SliceExport exporting;

  private boolean mayResume;

  /** The state that the last accepted step reported. */
  private OwnershipRecord reported = OwnershipRecord.getDefaultInstance();

  /** The export whose bookmark each chunk carries, or null if chunks carry none. */
  private @Nullable SliceExport bookmarked;

  /** Prepares a run of the state's first migration. */
  MigrationDriver(ClusterState state, RecentChanges source, Environment environment) {
    this.migration = state.migrations().get(0);
    this.state = state;
    this.source = source;
    this.environment = environment;
    this.window = new ChunkWindow(environment, migration.getTarget());
    this.run = MigrationRun.start(migration);
    this.mayResume = hasBookmarks(state);
  }

  private static boolean hasBookmarks(ClusterState state) {
    return Feature.RESUMED_MIGRATIONS.isIn(state.metadata().getFormat());
  }

  void run() {
    while (run.stage() != Stage.DONE) {
      if (run.onlyCleansUp()
          && ShardTransition.isRemovedByFinish(
              environment.latest().metadata(), migration.getId(), run.shard(migration))) {
        run = run.withoutCleanup();
      }
      switch (run.stage()) {
        case SWEEP_TARGET, SWEEP_SOURCE -> sweep();
        case BEGIN -> write(run.step(migration).setResume(mayResume));
        case COPY -> transfer();
        case SWITCH -> propose(ShardChange.newBuilder().setSwitchRouting(migration.getId()));
        case FINISH -> propose(ShardChange.newBuilder().setFinish(migration.getId()));
        default -> write(run.step(migration));
      }
    }
  }

  /** Runs the stages from COPY to ACTIVATE, or returns to BEGIN if the copy cannot be resumed. */
  private void transfer() {
    ClusterState known = state;
    List<Shard> live = environment.allKnow(known) ? known.shards() : List.of();
    try (SliceExport export =
        new SliceExport(migration, source, this::keyspace, predecessors(known), this::send)) {
      if (reported.hasBookmark() && !export.resume(reported.getBookmark())) {
        mayResume = false;
        run = MigrationRun.start(migration);
        return;
      }
      if (reported.hasBookmark()) {
        indexWork.resume();
      }
      exporting = export;
      bookmarked = hasBookmarks(known) ? export : null;
      var unused = prepareIndexes(); // saves a new target the builds
      copy(export);
      do {
        catchUp(export);
      } while (!prepareIndexes() || !tryFreeze());
      AppliedRecord frozen = export.exportRest();
      flush();
      window.drain();
      run = run.completed();
      activate(frozen, live);
    }
  }

  private void copy(SliceExport export) {
    while (export.cursor().isPresent()) {
      environment.scanned(run.stage(), export.cursor().orElseThrow());
      export.exportNextPage();
      export.exportChanges();
      environment.pace();
    }
    export.exportFeeds(environment::pace);
  }

  /**
   * Sends the index definitions to the target, and returns true if it will serve their queries
   * after the switch (protocols/indexes.md R35).
   */
  private boolean prepareIndexes() {
    boolean ready = true;
    for (Keyspace keyspace : migratingKeyspaces(environment.known()).toList()) {
      if (keyspace.getIndexes().getIndexesCount() > 0) {
        environment.checkRunning();
        ready &= environment.configureIndexes(migration.getTarget(), keyspace);
      }
    }
    return ready;
  }

  /** Freezes the slices, or returns to copying if the source still has intents. */
  private boolean tryFreeze() {
    MigrationRun copying = run;
    run = run.completed();
    write(run.step(migration));
    boolean frozen = run.stage() != Stage.FREEZE;
    run = frozen ? run : copying;
    return frozen;
  }

  private void catchUp(SliceExport export) {
    var unused = environment.latest(); // do not freeze unless the routing can be switched
    long previous = Long.MAX_VALUE;
    int growing = 0;
    for (int round = 0; round < CATCH_UP_ROUNDS_MAX; round++) {
      long before = run.chunks();
      export.exportFeeds(() -> {});
      export.exportChanges();
      flush();
      window.drain();
      long chunks = run.chunks() - before;
      growing = chunks > previous ? growing + 1 : 0;
      if (chunks <= window.size() || growing == GROWING_ROUNDS_MAX) {
        return;
      }
      previous = chunks;
    }
  }

  private void send(Item item) {
    ClusterState known = environment.known();
    if (known.metadata().getEpoch() != indexesEpoch) {
      indexesEpoch = known.metadata().getEpoch();
      indexWork.learn(migratingKeyspaces(known).toList());
    }
    pending.add(item);
    pendingIndexWork += indexWork.of(item, exporting != null && exporting.isInPage());
    pendingBytes += item.getSerializedSize();
    if (pendingBytes >= CHUNK_BYTES
        || pending.size() >= CHUNK_ITEMS
        || pendingIndexWork >= CHUNK_INDEX_WORK) {
      flush();
    }
  }

  private void flush() {
    MigrationStep.Builder step = run.step(migration);
    step.getChunkBuilder().addAllItems(pending);
    if (bookmarked != null) {
      step.getChunkBuilder().setBookmark(bookmarked.bookmark());
    }
    pending.clear();
    pendingBytes = 0;
    pendingIndexWork = 0;
    window.send(checked(step));
    run = run.accepted(reported);
  }

  private void activate(AppliedRecord frozen, List<Shard> live) {
    ShardTime time = ShardTime.of(frozen);
    MigrationStep.Builder step = run.step(migration);
    step.getActivateBuilder()
        .setVersionFloor(frozen.getIndex() + frozen.getVersionOffset() + 1)
        .setTimeMillis(time.toWall(time.millis()))
        .addAllLiveLineages(live.stream().map(Shard::getLineage).toList())
        .addAllFloors(frozen.getOwnership().getFloorsList())
        .addFloorsBuilder()
        .setLineage(state.shard(migration.getSource()).getLineage())
        .setIndex(frozen.getIndex());
    write(step);
  }

  private void sweep() {
    state = environment.latest(); // the rows are fenced, so this lists every keyspace among them
    MigrationStep.Builder step = run.step(migration);
    migratingKeyspaces(state)
        .sorted(Comparator.comparing(Keyspace::getIncarnation, Integer::compareUnsigned))
        .forEach(each ->
            step.getSweepBuilder()
                .addKeyspacesBuilder()
                .setIncarnation(each.getIncarnation())
                .setHashTags(each.getHashTags()));
    Stage sweeping = run.stage();
    while (run.stage() == sweeping) {
      write(step);
      if (sweeping == Stage.SWEEP_SOURCE && reported.hasCursor()) {
        RowCursor next = reported.getCursor();
        environment.scanned(
            sweeping,
            new ShardKeys(migration.getSource()).row(next.getKeyspaceIncarnation(), next.getKey()));
      }
      environment.pace();
    }
  }

  private Optional<Keyspace> keyspace(int incarnation) {
    if (Integer.compareUnsigned(incarnation, state.metadata().getNextIncarnation()) >= 0) {
      state = environment.latest();
    }
    return keyspaces.computeIfAbsent(
        incarnation,
        unused ->
            migratingKeyspaces(state)
                .filter(each -> each.getIncarnation() == incarnation)
                .findAny());
  }

  private static Map<Integer, Predecessor> predecessors(ClusterState state) {
    Map<Integer, Predecessor> all = new HashMap<>();
    for (Keyspace keyspace : state.metadata().getKeyspacesList()) {
      keyspace
          .getOrigin()
          .getPredecessorsList()
          .forEach(each -> all.put(each.getIncarnation(), each));
    }
    return all;
  }

  private static Stream<Keyspace> migratingKeyspaces(ClusterState state) {
    return state.metadata().getKeyspacesList().stream()
        .filter(each -> each.getMode() == Mode.MODE_STRONG && !ShardLayout.isPinned(each));
  }

  /** Completes a step, or throws if the run must not send it. */
  private MigrationStep checked(MigrationStep.Builder step) {
    environment.checkRunning();
    step.clearPinned();
    state.metadata().getKeyspacesList().stream()
        .filter(Keyspace::getPinned)
        .forEach(each -> step.addPinned(each.getIncarnation()));
    return step.setInitial(state.layout().initialSlices(run.shard(migration))).build();
  }

  static CapstanException superseded(int shard, Stage stage) {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "shard %d refused the step %s, which a later attempt has superseded"
            .formatted(shard, stage));
  }

  private void write(MigrationStep.Builder step) {
    int shard = run.shard(migration);
    WriteOutcome outcome = environment.write(shard, checked(step));
    if (outcome.getConflict()) {
      return; // the source has unfinished transactions, so the run stays at this stage
    }
    if (!outcome.getApplied()) {
      throw superseded(shard, run.stage());
    }
    reported = outcome.getOwnership();
    run = run.accepted(reported);
  }

  private void propose(ShardChange.Builder change) {
    environment.propose(change.build());
    run = run.completed();
  }
}
