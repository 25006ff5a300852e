package io.capstan.server.cluster.conversion;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.ImportPass;
import io.capstan.log.v1.ImportRows;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.peer.v1.AppliedEntries;
import io.capstan.peer.v1.ConversionCall;
import io.capstan.peer.v1.ConversionReply;
import io.capstan.protocol.Conversions;
import io.capstan.ring.ShardLayout;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.feed.FeedCommands;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.ConversionTransition;
import io.capstan.server.metadata.MemberCalls;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.v1.IndexSettings;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The writer of a conversion's STRONG target, through the logs of its shards. */
public final class StrongTarget implements ConversionTarget {
  // The size of a command, which delays the shard's other writes while it is applied.
  private static final int COMMAND_ROWS_MAX = 1000;
  private static final int COMMAND_BYTES = 512 << 10;

  /** The number of the seal, which is the last pass of a run. */
  private static final long SEAL = Long.MAX_VALUE;

  private final Keyspace keyspace;
  private final long run;
  private final Supplier<ClusterState> cluster;
  private final ShardSteps steps;
  private final MemberCalls members;

  /** The highest version index from before the keyspace was EVENTUAL, or 0. */
  private final long earlierVersion;

  private final AtomicLong passes = new AtomicLong();

  /** The indexes that are ready in all shards. */
  private volatile IndexSettings configured = IndexSettings.getDefaultInstance();

  public StrongTarget(
      Keyspace target,
      long run,
      Supplier<ClusterState> cluster,
      ShardCalls shards,
      MemberCalls members,
      Ticker ticker) {
    this.keyspace = target;
    this.run = run;
    this.cluster = cluster;
    this.steps = new ShardSteps(shards, ticker);
    this.members = members;
    this.earlierVersion = source().map(it -> it.getOrigin().getLatestVersionIndex()).orElse(0L);
  }

  /** Returns the keyspace that is converted, or empty once this run has ended. */
  private Optional<Keyspace> source() {
    ClusterState state = cluster.get();
    return state.metadata().getConversionsList().stream()
        .filter(record -> record.getTarget() == keyspace.getIncarnation() && record.getRun() == run)
        .findAny()
        .flatMap(record -> ConversionRecords.source(state, record));
  }

  @Override
  public CompletionStage<?> write(List<CopiedRow> rows) {
    ClusterState state = cluster.get();
    Map<Integer, List<CopiedRow>> byShard = new TreeMap<>();
    for (CopiedRow row : rows) {
      int shard = state.shardOf(keyspace, row.key().toByteArray()).getId();
      byShard.computeIfAbsent(shard, unused -> new ArrayList<>()).add(row);
    }
    long pass = passes.incrementAndGet();
    return configure(state)
        .thenCompose(done ->
            ShardSteps.inParallel(
                byShard.entrySet(),
                part ->
                    store(
                        part.getKey(), pass, part.getValue(), steps.deadline(ShardSteps.TIMEOUT))));
  }

  /**
   * Sends one shard's rows in consecutive commands. The deadline limits the time without progress.
   */
  private CompletionStage<WriteOutcome> store(
      int shard, long pass, List<CopiedRow> rows, long deadlineNanos) {
    return steps
        .call(shard, command(pass, leading(rows)), deadlineNanos)
        .thenCompose(outcome -> {
          int stored = (int) outcome.getNumber();
          if (stored == rows.size()) {
            return CompletableFuture.completedFuture(outcome);
          }
          long deadline = stored == 0 ? deadlineNanos : steps.deadline(ShardSteps.TIMEOUT);
          steps.requireTime(deadline, shard, "is busy with index entries");
          return store(shard, pass, rows.subList(stored, rows.size()), deadline);
        });
  }

  private static ImportRows.Builder leading(List<CopiedRow> rows) {
    ImportRows.Builder command = ImportRows.newBuilder();
    int bytes = 0;
    for (int i = 0; i < Math.min(rows.size(), COMMAND_ROWS_MAX) && bytes < COMMAND_BYTES; i++) {
      CopiedRow row = rows.get(i);
      ImportRows.Row.Builder imported = ImportRows.Row.newBuilder().setKey(row.key());
      if (row.value() != null) {
        imported
            .setValue(row.value())
            .setExpiresAtMillis(row.expiresAtMillis())
            .setVersion(row.version());
      }
      command.addRows(imported);
      bytes += imported.getKey().size() + imported.getValue().size();
    }
    return command;
  }

  private Command command(long pass, ImportRows.Builder rows) {
    if (earlierVersion != 0) {
      rows.setVersionFloor(Math.max(rows.getVersionFloor(), earlierVersion + 1));
    }
    return Command.newBuilder()
        .setKeyspaceIncarnation(keyspace.getIncarnation())
        .setImportRows(rows.setPass(ImportPass.newBuilder().setRun(run).setNumber(pass)))
        .build();
  }

  /**
   * Configures the target's indexes in the shards that lack them. An index that precedes all rows
   * needs no build. The stage fails while any other is building.
   */
  private CompletionStage<?> configure(ClusterState state) {
    Keyspace target =
        state.metadata().getKeyspacesList().stream()
            .filter(each -> each.getIncarnation() == keyspace.getIncarnation())
            .findAny()
            .orElse(keyspace);
    if (target.getIndexes().equals(configured)) {
      return CompletableFuture.allOf();
    }
    return ShardSteps.inParallel(
            shards(state), shard -> configure(shard, IndexCommands.configure(target)))
        .thenRun(() -> configured = target.getIndexes());
  }

  private CompletionStage<WriteOutcome> configure(Shard shard, Command indexes) {
    return steps
        .call(shard.getId(), indexes, steps.deadline(ShardSteps.TIMEOUT))
        .thenApply(outcome -> {
          if (outcome.getNumber() > 0) {
            throw CapstanException.of(
                Failure.UNAVAILABLE,
                "shard %d is still building an index".formatted(shard.getId()));
          }
          return outcome;
        });
  }

  @Override
  public CompletionStage<?> settle() {
    return reachAllReplicas(command(passes.incrementAndGet(), ImportRows.newBuilder()));
  }

  @Override
  public CompletionStage<?> seal(long versionFloor) {
    long lowest = versionFloor == 0 ? 0 : versionFloor + 1;
    return reachAllReplicas(command(SEAL, ImportRows.newBuilder().setVersionFloor(lowest)))
        .thenCombine(startFeed(), (reached, started) -> reached);
  }

  /** Starts the feed that the swap will give the target, so that it misses no write. */
  private CompletionStage<?> startFeed() {
    Optional<Keyspace> opened =
        source()
            .filter(Conversions::isPaused)
            .map(ConversionTransition::converted)
            .filter(Keyspace::hasFeed);
    if (opened.isEmpty()) {
      return CompletableFuture.allOf();
    }
    Command start =
        FeedCommands.configure(
            opened.get().toBuilder().setIncarnation(keyspace.getIncarnation()).build());
    long deadline = steps.deadline(ShardSteps.TIMEOUT);
    return ShardSteps.inParallel(
        shards(cluster.get()), shard -> steps.call(shard.getId(), start, deadline));
  }

  /**
   * Logs a pass without rows in every shard, and waits until all replicas have applied the entries
   * before it. Its own entry tells the followers that those are committed.
   */
  private CompletionStage<?> reachAllReplicas(Command pass) {
    ClusterState state = cluster.get();
    long deadline = steps.deadline(ShardSteps.TIMEOUT);
    List<Shard> shards = shards(state);
    return configure(state)
        .thenCompose(done ->
            ShardSteps.inParallel(shards, shard -> steps.call(shard.getId(), pass, deadline)))
        .thenApply(outcomes -> entriesByNode(shards, outcomes))
        .thenCompose(entries ->
            ShardSteps.inParallel(
                entries.entrySet(), each -> await(state, each.getKey(), each.getValue())));
  }

  private static Map<String, AppliedEntries.Builder> entriesByNode(
      List<Shard> shards, List<WriteOutcome> outcomes) {
    Map<String, AppliedEntries.Builder> entries = new TreeMap<>();
    for (int i = 0; i < shards.size(); i++) {
      Shard shard = shards.get(i);
      long index = outcomes.get(i).getFloors(0).getIndex() - 1;
      Stream.concat(shard.getReplicasList().stream(), shard.getNextReplicasList().stream())
          .map(node -> entries.computeIfAbsent(node, unused -> AppliedEntries.newBuilder()))
          .forEach(each -> each.putIndexes(shard.getId(), index));
    }
    return entries;
  }

  private CompletionStage<ConversionReply> await(
      ClusterState state, String node, AppliedEntries.Builder entries) {
    Node member =
        state
            .node(node)
            .orElseThrow(() ->
                CapstanException.of(
                    Failure.UNAVAILABLE,
                    "the replicas of node %s have not been replaced yet".formatted(node)));
    ConversionCall call =
        ConversionCall.newBuilder()
            .setClusterIncarnation(state.incarnation())
            .setEpoch(run)
            .setKeyspaceIncarnation(keyspace.getIncarnation())
            .setAwaitApplied(entries)
            .build();
    return members.call(member, call, ShardSteps.TIMEOUT);
  }

  private List<Shard> shards(ClusterState state) {
    return state.layout().parts(keyspace).stream().map(ShardLayout.Part::shard).toList();
  }
}
