package io.capstan.server.strong.apply;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.v1.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A log whose commands the test completes. */
final class ManualLog implements ShardLog {
  final List<Command> commands = new ArrayList<>();
  final List<CompletableFuture<CommandResult>> results = new ArrayList<>();

  void finish(int command, WriteOutcome outcome) {
    results.get(command).complete(new CommandResult(outcome, LogPosition.NOTHING));
  }

  @Override
  public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
    commands.add(command);
    results.add(new CompletableFuture<>());
    return results.get(results.size() - 1);
  }

  @Override
  public CompletionStage<ReadPoint> readPoint(
      Level asked, long floor, long bound, long deadlineNanos, int keyspace) {
    return new CompletableFuture<>();
  }

  @Override
  public CompletionStage<ReadPoint> tick(long deadlineNanos, int keyspace) {
    return new CompletableFuture<>();
  }

  @Override
  public long visibleIndex() {
    return 0;
  }
}
