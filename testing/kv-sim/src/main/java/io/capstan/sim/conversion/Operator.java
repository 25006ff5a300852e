package io.capstan.sim.conversion;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Conversions;
import io.capstan.ring.KeySlices;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.sim.strong.StrongPlan;
import io.capstan.sim.strong.cluster.MetadataLog;
import io.capstan.sim.strong.cluster.StrongCluster;
import io.capstan.sim.strong.cluster.ThinCalls;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceLayout;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The operator, who makes the plan's changes one after another, and insists on each. */
final class Operator {
  private static final Duration POLL = Duration.ofMillis(50);
  private static final int MOVED_SLICES = 6;
  private static final long TINY_FEED_MILLIS = 1_000;
  private static final long TINY_FEED_BYTES = 1 << 10;
  private static final int BREAK_MILLIS_MAX = 600;

  private final ConvertingRun run;
  private final MetadataLog metadata;
  private final RandomGenerator random;
  private final SimulatedProcess process;
  private boolean hasSwapped;
  private boolean mayFail;

  /** The time since which every node has known that the keyspace is writable. */
  private long writableSince = Long.MIN_VALUE;

  Operator(ConvertingRun run, SplittableRandom random) {
    this.run = run;
    this.metadata = run.cluster.metadata();
    this.random = random;
    this.process = new SimulatedProcess(run.events, random.split(), run.verdict::failed);
  }

  CompletionStage<Void> performRounds() {
    CompletionStage<Void> last = User.done();
    for (int i = 0; i < ConversionPlan.ROUNDS; i++) {
      int round = i;
      last = last.thenCompose(done -> takeBreak()).thenCompose(done -> perform(round));
    }
    return last;
  }

  private CompletionStage<Void> perform(int round) {
    run.triggers.beginRound(round);
    Optional<ConversionPlan.Change> planned =
        run.plan.inRound(round, ConversionPlan.Change.class).findAny();
    return takeBreak()
        .thenCompose(done ->
            planned
                .map(change -> change.isReadOnly() ? convertReadOnly(change) : convert(change))
                .orElseGet(User::done));
  }

  private CompletionStage<Void> convertReadOnly(ConversionPlan.Change change) {
    writableSince = Long.MAX_VALUE;
    return setReadOnly(true)
        .thenCompose(fenced -> {
          long since = run.now();
          run.count(Occurrence.READ_ONLY_PERIODS);
          run.triggers.reached(ConversionStep.READ_ONLY, metadata.leader().host());
          return takeBreak()
              .thenCompose(done -> convert(change))
              .thenCompose(done -> takeBreak())
              .thenRun(() -> run.ledger.wasReadOnly(since));
        })
        .thenCompose(done -> setReadOnly(false))
        .thenRun(() -> writableSince = run.now());
  }

  private CompletionStage<Void> setReadOnly(boolean readOnly) {
    var alter = MetadataCommand.newBuilder();
    alter.getAlterKeyspaceBuilder().setName(Rows.KEYSPACE).setReadOnly(readOnly);
    return new ThinCalls("operator", process, run.cluster)
        .alter(StrongPlan.oneOf(run.cluster.hosts(), random), alter.build())
        .thenRun(() -> run.verdict.trace(() -> "read-only is now " + readOnly))
        .exceptionallyCompose(failure -> takeBreak().thenCompose(done -> setReadOnly(readOnly)));
  }

  private CompletionStage<Void> convert(ConversionPlan.Change change) {
    if (!metadata.state().migrations().isEmpty()) {
      return sleep(POLL).thenCompose(done -> convert(change));
    }
    var command = MetadataCommand.newBuilder();
    var request =
        command
            .getChangeConversionBuilder()
            .getBeginBuilder()
            .setTimeMillis(metadata.leader().host().clock().millis())
            .getRequestBuilder();
    request
        .setName(Rows.KEYSPACE)
        .setIncarnation(keyspace().getIncarnation())
        .setCopyTo(change.isCopy() ? "copy" + change.round() : "");
    request.setLayout(layout(change));
    // A feed that forgets unread changes makes the copy start over.
    boolean hasTinyFeed = change.hasTinyFeed() && !isEventual();
    if (hasTinyFeed) {
      metadata.alterFeed(Rows.KEYSPACE, TINY_FEED_MILLIS, TINY_FEED_BYTES, /* previous= */ false);
    }
    mayFail = hasTinyFeed;
    require(command);
    return awaitEnd()
        .thenRun(() -> {
          if (hasTinyFeed && !isEventual()) {
            metadata.alterFeed(Rows.KEYSPACE, 0, 0, /* previous= */ false);
          }
        });
  }

  /** Returns the planned layout, or a similar one if the keyspace has that already. */
  private KeyspaceLayout layout(ConversionPlan.Change change) {
    var layout =
        KeyspaceLayout.newBuilder()
            .setEventual(change.toEventual())
            .setHashTags(change.hashTags())
            .setLinearizableRegister(change.toEventual() && change.registersOrPin())
            .setPinned(!change.toEventual() && change.registersOrPin() && !hasResharded());
    return layout
        .setHashTags(change.hashTags() != layout.build().equals(Conversions.layoutOf(keyspace())))
        .build();
  }

  private boolean hasResharded() {
    return metadata.state().nextShard() != run.plan.shards()
        || metadata.inSliceOrder().size() != run.plan.shards();
  }

  private CompletionStage<Void> awaitEnd() {
    return Conversions.isRunning(keyspace())
        ? sleep(POLL).thenCompose(done -> awaitEnd())
        : User.done();
  }

  void cancel() {
    if (Conversions.isRunning(keyspace())) {
      var command = MetadataCommand.newBuilder();
      command
          .getChangeConversionBuilder()
          .getCancelBuilder()
          .setName(Rows.KEYSPACE)
          .setId(keyspace().getConversion().getId());
      require(command);
    }
  }

  /** Returns the slices of a few rows. */
  Set<Integer> someSlices(RandomGenerator choice) {
    return Stream.generate(() -> ByteString.copyFromUtf8(Rows.register(choice)))
        .limit(MOVED_SLICES)
        .map(key -> KeySlices.of(keyspace(), key))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private void require(MetadataCommand.Builder command) {
    MetadataResult result = metadata.apply(command.build());
    run.verdict.require(
        !result.hasError(), () -> "the operator was refused: " + result.getError().getMessage());
  }

  /** Records the swap of a conversion or a copy, given the keyspace as it was before. */
  void swapped(Keyspace source) {
    String copy = source.getConversion().getCopyTo();
    if (!copy.isEmpty()) {
      run.count(Occurrence.COPIES);
      run.auditor.auditCopy(copy);
      return;
    }
    hasSwapped = true;
    run.swaps.add(run.now(), isEventual());
    run.auditor.auditSwap();
    if (source.getMode() == Mode.MODE_EVENTUAL) {
      run.count(isEventual() ? Occurrence.EVENTUAL_TO_EVENTUAL : Occurrence.EVENTUAL_TO_STRONG);
    } else {
      run.count(isEventual() ? Occurrence.STRONG_TO_EVENTUAL : Occurrence.STRONG_TO_STRONG);
    }
    if (keyspace().getLinearizableRegister() || keyspace().getPinned()) {
      run.count(Occurrence.TO_REGISTERS_OR_PINNED);
    }
    if (source.getHashTags() != keyspace().getHashTags()) {
      run.count(Occurrence.CHANGED_HASH_TAGS);
    }
  }

  void failed(String message) {
    run.verdict.require(
        mayFail && message.contains("lost track of the changes"),
        () -> "the conversion failed: " + message);
  }

  /** Checks that the conversions have left nothing behind in the metadata. */
  void checkEnd() {
    ClusterMetadata last = metadata.state().metadata();
    run.verdict.require(
        last.getConversionsCount() == 0, () -> "the record of a conversion remains");
    for (Keyspace keyspace : last.getKeyspacesList()) {
      run.verdict.require(
          !Conversions.isHidden(keyspace.getName())
              && !Conversions.isRunning(keyspace)
              && (keyspace.getFeed().getRetentionMillis() == 0
                  || !keyspace.getName().equals(Rows.KEYSPACE)),
          () -> "a conversion has left " + StrongCluster.print(keyspace));
    }
  }

  boolean isEventual() {
    return keyspace().getMode() == Mode.MODE_EVENTUAL;
  }

  boolean hasRegisters() {
    return keyspace().getLinearizableRegister();
  }

  boolean hasSwapped() {
    return hasSwapped;
  }

  boolean mayHaveBeenReadOnlySince(long time) {
    return time < writableSince;
  }

  private Keyspace keyspace() {
    return metadata.state().keyspace(Rows.KEYSPACE, 0);
  }

  private CompletionStage<Void> takeBreak() {
    return sleep(Duration.ofMillis(random.nextInt(BREAK_MILLIS_MAX)));
  }

  private CompletionStage<Void> sleep(Duration time) {
    return CompletableFuture.runAsync(() -> {}, task -> process.after(time, task));
  }
}
