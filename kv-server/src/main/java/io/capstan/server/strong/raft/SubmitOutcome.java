package io.capstan.server.strong.raft;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;

/**
 * The translation of Ratis's reply to a submitted entry into a result, a definite failure or an
 * unknown outcome.
 *
 * <p>Only rejections that Ratis makes before appending are definite. Despite their names, two are
 * not: a leader that steps down also returns NotLeaderException for appended entries that may still
 * commit, and ResourceUnavailableException after the append if a step-down has closed its queue.
 */
final class SubmitOutcome {
  private SubmitOutcome() {}

  static CompletionStage<Object> of(long lineage, CompletableFuture<RaftClientReply> reply) {
    return reply.handle(
        (response, thrown) -> {
          if (thrown != null) {
            throw failure(lineage, thrown);
          }
          if (!response.isSuccess()) {
            throw failure(lineage, response.getException());
          }
          return result(lineage, response);
        });
  }

  static CapstanException failure(long lineage, Throwable thrown) {
    Throwable cause = Futures.unwrap(thrown);
    if (cause instanceof CapstanException error) {
      return error;
    }
    boolean beforeAppend =
        cause instanceof LeaderNotReadyException
            || cause instanceof LeaderSteppingDownException
            || cause instanceof ServerNotReadyException
            || cause instanceof GroupMismatchException;
    return beforeAppend
        ? CapstanException.of(
            Failure.UNAVAILABLE, "group " + lineage + " cannot take an entry now: " + cause)
        : CapstanException.of(
            Failure.OUTCOME_UNKNOWN,
            "an entry of group " + lineage + " was submitted and may still commit: " + cause);
  }

  private static Object result(long lineage, RaftClientReply response) {
    Object result =
        response.getMessage() instanceof ApplyResultMessage applied ? applied.take() : null;
    if (result == null) {
      throw CapstanException.of(
          Failure.OUTCOME_UNKNOWN,
          "an entry of group " + lineage + " was applied, but its result is lost");
    }
    return result;
  }
}
