package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.Request;
import io.capstan.client.retry.RequestIds;
import io.capstan.client.retry.Requests;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.session.ClusterIncarnation;
import io.capstan.v1.FindOutcome;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.SliceRange;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Looks up the outcome of writes whose responses were lost, in the shard's deduplication table or,
 * for an EVENTUAL keyspace, in the row itself. Thread-safe.
 */
final class WriteOutcomes {
  private final Requests requests;

  WriteOutcomes(Requests requests) {
    this.requests = requests;
  }

  CompletionStage<WriteOutcome> find(String requestId, long deadlineNanos) {
    RequestFrame frame;
    try {
      frame = RequestIds.parse(requestId);
    } catch (CapstanException e) {
      return CompletableFuture.failedFuture(e);
    }
    long incarnation = frame.getContext().getClusterIncarnation();
    RequestFrame.Item write = frame.getItems(0);
    return write.getHeader().hasShard()
        ? ofShard(incarnation, write, deadlineNanos)
        : ofRow(incarnation, write, deadlineNanos);
  }

  private CompletionStage<WriteOutcome> ofShard(
      long incarnation, RequestFrame.Item write, long deadlineNanos) {
    int shard = write.getHeader().getShard();
    SliceRange slices = write.getHeader().hasSlices() ? write.getHeader().getSlices() : null;
    Operation lookup =
        Operation.newBuilder()
            .setFindOutcome(FindOutcome.newBuilder().setShard(shard).setWrite(write.getOperation()))
            .build();
    OperationHeader header =
        OperationHeader.newBuilder().setRequestId(write.getHeader().getRequestId()).build();
    return requests
        .submit(
            new Request(
                lookup,
                header,
                view -> {
                  requireSame(view, incarnation);
                  return Target.shard(shard, slices);
                },
                deadlineNanos))
        .thenApply(found -> outcome(found.outcome().getFindOutcome().getOutcome()));
  }

  private static void requireSame(ClusterView view, long incarnation) {
    if (ClusterIncarnation.differ(view.incarnation(), incarnation)) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the request id belongs to a cluster other than %s; query that cluster instead"
              .formatted(view.clusterId()));
    }
  }

  private static WriteOutcome outcome(Outcome answer) {
    if (!answer.hasError()) {
      return new WriteOutcome.Done(Results.written(answer));
    }
    Failure failure = Failure.of(answer.getError().getCode());
    return switch (failure) {
      case SESSION_EXPIRED, DUPLICATE_EXPIRED, SEQUENCE_TOO_FAR ->
          new WriteOutcome.Unknown(
              "the shard has forgotten the write. If it has not happened by now it never"
                  + " will, so read the row");
      default -> new WriteOutcome.Never(failure, answer.getError().getMessage());
    };
  }

  private CompletionStage<WriteOutcome> ofRow(
      long incarnation, RequestFrame.Item write, long deadlineNanos) {
    String keyspace = write.getHeader().getKeyspace();
    ByteString key = RequestIds.key(write.getOperation());
    Request get =
        new Request(
            Operations.get(key),
            Operations.header(keyspace, RequestOptions.DEFAULT),
            view -> {
              requireSame(view, incarnation);
              return view.targetOf(keyspace, key);
            },
            deadlineNanos);
    return requests
        .submit(get)
        .thenApply(found -> {
          Optional<Value> row = Results.value(found.outcome().getGet());
          byte[] stamp = write.getHeader().getStamp().toByteArray();
          return row.filter(value -> Arrays.equals(value.version(), stamp)).isPresent()
              ? new WriteOutcome.Done(new WriteResult.Put(stamp, false))
              : new WriteOutcome.Unknown(
                  "keyspace '%s' is EVENTUAL and remembers no writes, only rows: it can tell that a put has happened while its row is the latest, and nothing else"
                      .formatted(keyspace));
        });
  }
}
