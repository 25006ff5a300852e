package io.capstan.server.cluster.admin;

import io.capstan.v1.PauseTransactionsRequest;
import io.capstan.v1.PauseTransactionsResponse;
import java.util.concurrent.CompletionStage;

/** The cluster-wide pauses of transactions. */
public interface Pauses {
  /** Starts or ends a pause without blocking. A start that fails may have paused some shards. */
  CompletionStage<PauseTransactionsResponse> apply(PauseTransactionsRequest request);
}
