package io.capstan.server.coordinator.gateway;

import io.capstan.error.CapstanException;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.SessionToken;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Receipt;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The execution of a {@link SplitRead} in waves of concurrent subrequests. The waves double in
 * size, so that early subrequests can narrow the later ones. The first error fails the read.
 *
 * <p>Thread safety: each wave starts after the previous one has completed.
 */
final class SplitCall {
  private static final int WAVE_MAX = 8;

  private final ClusterState state;
  private final SplitRead read;
  private final IntFunction<CompletionStage<OperationResponse>> execute;
  private final Set<String> regions = new TreeSet<>();
  private SessionToken session;

  /**
   * The header of the subrequest with the highest staleness bound, whose receipt stands for the
   * read.
   */
  private OutcomeHeader stalest = OutcomeHeader.getDefaultInstance();

  SplitCall(
      ClusterState state,
      SessionToken session,
      SplitRead read,
      IntFunction<CompletionStage<OperationResponse>> execute) {
    this.state = state;
    this.session = session;
    this.read = read;
    this.execute = execute;
  }

  CompletionStage<OperationResponse> run() {
    return runFrom(0);
  }

  private CompletionStage<OperationResponse> runFrom(int first) {
    if (first == read.subrequests()) {
      return CompletableFuture.completedFuture(
          Sessions.with(session, new OperationResponse(header(), read.outcome())));
    }
    int end = Math.min(read.subrequests(), first + waveSize(first));
    List<CompletableFuture<OperationResponse>> wave =
        IntStream.range(first, end).mapToObj(i -> execute.apply(i).toCompletableFuture()).toList();
    return CompletableFuture.allOf(wave.toArray(CompletableFuture<?>[]::new))
        .thenCompose(done -> {
          for (int i = first; i < end; i++) {
            add(i, wave.get(i - first).join());
          }
          return runFrom(end);
        });
  }

  /**
   * Returns the size of a wave. Across regions it is the maximum, because another wave costs more
   * than the rows that narrowing would save.
   */
  private int waveSize(int first) {
    return state.metadata().getRegionsCount() > 1
        ? WAVE_MAX
        : Math.min(Math.max(1, first), WAVE_MAX);
  }

  private OutcomeHeader header() {
    return regions.isEmpty()
        ? stalest
        : stalest.toBuilder()
            .setReceipt(stalest.getReceipt().toBuilder().clearRegions().addAllRegions(regions))
            .build();
  }

  private void add(int index, OperationResponse subrequest) {
    if (subrequest.outcome().hasError()) {
      throw CapstanException.from(subrequest.outcome().getError());
    }
    regions.addAll(subrequest.header().getReceipt().getRegionsList());
    read.add(index, subrequest.outcome());
    session = Sessions.merge(state, session, subrequest.header());
    if (index == 0 || staleness(subrequest.header()) > staleness(stalest)) {
      stalest = subrequest.header();
    }
  }

  private static long staleness(OutcomeHeader header) {
    Receipt receipt = header.getReceipt();
    return receipt.hasStalenessBoundMillis() ? receipt.getStalenessBoundMillis() : Long.MAX_VALUE;
  }
}
