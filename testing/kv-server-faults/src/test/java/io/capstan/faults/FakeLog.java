package io.capstan.faults;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.v1.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The log of a replica that has applied entry 5. The test completes each write manually. */
final class FakeLog implements ShardLog {
  static final long APPLIED = 5;

  final List<Command> commands = new ArrayList<>();
  final List<CompletableFuture<CommandResult>> answers = new ArrayList<>();

  /** Whether the replica believes that it is the leader. */
  boolean leads = true;

  /** Whether a majority confirms the replica's term. */
  boolean confirmed = true;

  /** The leader known to this replica (n1) while it is a follower, or empty if none. */
  String leader = "";

  @Override
  public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
    CompletableFuture<CommandResult> answer = new CompletableFuture<>();
    commands.add(command);
    answers.add(answer);
    return answer;
  }

  @Override
  public CompletionStage<ReadPoint> readPoint(
      Level asked, long floorIndex, long boundMillis, long deadlineNanos, int keyspace) {
    if (asked == Level.LEVEL_STRONG && !leads) {
      return refused(Failure.NOT_LEADER);
    }
    if (asked == Level.LEVEL_STRONG && !confirmed) {
      return refused(Failure.UNAVAILABLE);
    }
    if (asked == Level.LEVEL_SESSION && floorIndex > APPLIED) {
      return refused(Failure.NOT_CAUGHT_UP);
    }
    ReadPoint.Path path =
        asked == Level.LEVEL_STRONG ? ReadPoint.Path.TERM_CHECK : ReadPoint.Path.LOCAL;
    return CompletableFuture.completedFuture(
        new ReadPoint(APPLIED, 1, leads, List.of("n1"), path, OptionalLong.empty(), 0));
  }

  @Override
  public CompletionStage<ReadPoint> tick(long deadlineNanos, int keyspace) {
    return refused(Failure.NOT_CAUGHT_UP);
  }

  private CompletionStage<ReadPoint> refused(Failure failure) {
    return CompletableFuture.failedFuture(
        CapstanException.of(failure, "refused").withTryNode(leader));
  }

  @Override
  public long visibleIndex() {
    return APPLIED;
  }
}
