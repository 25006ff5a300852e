package io.capstan.server.node;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.eventual.slice.Decisions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A metadata group that refuses every proposal. */
record NoDecisions() implements Decisions {
  @Override
  public boolean isInitiator() {
    return false;
  }

  @Override
  public CompletionStage<?> propose(MetadataCommand command) {
    return CompletableFuture.failedFuture(
        CapstanException.of(Failure.UNAVAILABLE, "a test without metadata"));
  }
}
