package io.capstan.server.cluster.load;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.LoadStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.Staging;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.StrongShard;
import io.capstan.server.strong.shard.LeaderCalls;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.v1.LoadFile;
import io.capstan.v1.LoadPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** The steps of a load in STRONG shards. Thread-safe; the methods block. */
public record ShardLoader(
    ReceivedFiles files,
    LocalShards shards,
    LeaderCalls leaders,
    Supplier<RowStore> store,
    Ticker ticker) {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration COMPACTION_WAIT = Duration.ofSeconds(20);

  /** The wait for the intents in a closed keyspace, which suffices to recover abandoned ones. */
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  /** Begins the load in a shard if necessary, and returns its position. */
  LoadPosition position(LoadFile shard) {
    return positionIn(
        leaders.call(shard.getShard(), command(shard, LoadStep.newBuilder().setBegin(true))));
  }

  void seal(RowCheck check, long size) throws IOException {
    files.seal(check.file(), size, check::of);
    // The apply thread cannot wait for compaction, so the sender does.
    try (Staging probe = store.get().stage()) {
      var unused = new Poll(ticker, POLL).until(COMPACTION_WAIT, () -> !probe.shouldWait());
    }
  }

  /** Logs the ingestion of a file. It is never forwarded, because the leader must have the file. */
  LoadPosition ingest(LoadFile file, ByteString after) throws IOException {
    StrongShard log =
        shards
            .log(file.getShard())
            .orElseThrow(() ->
                CapstanException.of(Failure.NOT_A_REPLICA, "the shard is not open on the node"));
    LoadStep.Ingest summary =
        files
            .summary(file)
            .orElseThrow(() ->
                CapstanException.of(Failure.UNAVAILABLE, "the node lacks the file; send it again"));
    Command command =
        command(file, LoadStep.newBuilder().setIngest(summary.toBuilder().setAfter(after)));
    return positionIn(writeOnceUnlocked(log, command));
  }

  private CompletionStage<WriteOutcome> writeOnceUnlocked(StrongShard log, Command command) {
    long start = ticker.nanos();
    CompletableFuture<WriteOutcome> written;
    do {
      written =
          log.write(command, ticker.nanos() + LeaderCalls.TIMEOUT.toNanos())
              .thenApply(CommandResult::outcome)
              .toCompletableFuture();
    } while (written.join().getConflict()
        && ticker.nanos() - start < LOCK_WAIT.toNanos()
        && new Poll(ticker, POLL).pause());
    return written;
  }

  /** Makes a shard ignore all later files of the load. */
  void end(LoadFile shard) {
    var unused =
        positionIn(
            leaders.call(shard.getShard(), command(shard, LoadStep.newBuilder().setEnd(true))));
  }

  private static Command command(LoadFile file, LoadStep.Builder step) {
    return Command.newBuilder()
        .setKeyspaceIncarnation(file.getKeyspaceIncarnation())
        .setLoad(step.setFile(file))
        .build();
  }

  private static LoadPosition positionIn(CompletionStage<WriteOutcome> written) {
    WriteOutcome outcome = written.toCompletableFuture().join();
    if (!outcome.getApplied()) {
      throw CapstanException.of(
          outcome.getConflict() ? Failure.UNAVAILABLE : Failure.KEYSPACE_GONE,
          outcome.getMessage());
    }
    return outcome.hasLoad()
        ? outcome.getLoad()
        : LoadPosition.newBuilder().setComplete(true).build();
  }
}
