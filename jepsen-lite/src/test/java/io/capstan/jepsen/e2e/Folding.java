package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.ScanRange;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.ring.PartKey;

/** Support for tests that need a counter's request ids to be folded. */
final class Folding {
  private Folding() {}

  /** Returns the plan with settings under which a node folds CRDTs within seconds. */
  static NodePlan soon(NodePlan plan) {
    return plan.with("eventual-purge-after", "1s")
        .with("eventual-purge-start-delay", "1s")
        .with("eventual-clock-skew-max", "1s")
        .with("eventual-compare-interval", "5s")
        .with("timeout-request-max", "5s");
  }

  /** Waits until scans no longer show the row of an addition, because it has been folded. */
  static void await(AsyncKeyspace rows, String counter, String requestId) {
    ByteString prefix =
        PartKey.prefix(
            ByteString.copyFromUtf8(counter),
            PartKey.Kind.COUNT,
            ByteString.copyFromUtf8(requestId));
    Lab.AWAIT.until(
        () -> requestId + " is folded",
        Lab.TIMEOUT,
        () ->
            Lab.get(
                    rows.scanBeside(counter.getBytes(UTF_8), ScanRange.prefix(prefix.toByteArray()))
                        .nextPage())
                .rows()
                .isEmpty());
  }
}
