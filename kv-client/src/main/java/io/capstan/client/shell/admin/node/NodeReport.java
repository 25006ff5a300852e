package io.capstan.client.shell.admin.node;

import io.capstan.client.Admin;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.LongOperation;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The state, build and long operations of one node, as {@code kv admin node list} shows them. */
record NodeReport(String state, String release, String commit, List<LongOperation> operations) {
  private static final String UNKNOWN = "unknown";

  /** A build of this commit calls itself {@code 4-dev} unless its checkout had the tag. */
  private static final String RELEASE_4_COMMIT = "a5e6105ba716";

  NodeReport(String state, String release, String commit) {
    this(state, release, commit, List.of());
  }

  /** Asks the node, within the client's deadline. The result never fails. */
  static CompletableFuture<NodeReport> fetch(Admin admin, String id) {
    return of(admin.nodeStatus(id).toCompletableFuture(), () -> admin.keyspaceSpace(id));
  }

  static CompletableFuture<NodeReport> of(
      CompletableFuture<GetNodeStatusResponse> response, Supplier<CompletionStage<?>> askSpace) {
    return response
        .thenCompose(status -> release(status, askSpace).thenApply(name -> of(status, name)))
        .exceptionally(failure -> new NodeReport("does not answer", UNKNOWN, UNKNOWN));
  }

  private static NodeReport of(GetNodeStatusResponse status, String release) {
    return new NodeReport(
        status.getReady() ? "ready" : "not ready: " + status.getNotReadyBecause(),
        release,
        status.getCommit().isEmpty() ? UNKNOWN : status.getCommit(),
        status.getOperationsList());
  }

  /**
   * Returns the node's release. Releases 1 to 3 do not name themselves, but release 2 added the
   * upgrade state to the status, and release 3 the space report.
   */
  private static CompletionStage<String> release(
      GetNodeStatusResponse status, Supplier<CompletionStage<?>> askSpace) {
    if (!status.getRelease().isEmpty()) {
      boolean untagged4 = status.getCommit().equals(RELEASE_4_COMMIT);
      return CompletableFuture.completedFuture(untagged4 ? "4" : status.getRelease());
    }
    if (!status.hasUpgradeFinished()) {
      return CompletableFuture.completedFuture("1");
    }
    return askSpace.get().handle((space, failure) -> secondOrThird(failure));
  }

  private static String secondOrThird(@Nullable Throwable spaceFailure) {
    if (spaceFailure == null) {
      return "3";
    }
    boolean unsupported =
        Futures.unwrap(spaceFailure) instanceof CapstanException e
            && e.failure() == Failure.VERSION_UNSUPPORTED;
    return unsupported ? "2" : "2-or-3";
  }
}
