package io.capstan.client.retry;

import io.capstan.client.routing.ClusterView;
import io.capstan.v1.Get;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;

/**
 * The first phase of a write to a linearizable register (quorums.md Q8), which reads the row's
 * latest stamp from a majority. The response advances the session, so the write's stamp is later.
 */
final class FirstPhase {
  private FirstPhase() {}

  /** Returns whether the request is a put or delete of a register, the only writes allowed. */
  static boolean isNeeded(ClusterView view, Request request) {
    Operation operation = request.operation();
    return (operation.hasPut() || operation.hasDelete())
        && view.keyspace(request.header().getKeyspace())
            .filter(Keyspace::getLinearizableRegister)
            .isPresent();
  }

  /** Returns the stamp-only read for a write, with the same target as the write. */
  static Request of(Request write, long deadlineNanos) {
    Get get = Get.newBuilder().setKey(RequestIds.key(write.operation())).setStampOnly(true).build();
    OperationHeader header =
        write.header().toBuilder()
            .setLevel(Level.LEVEL_STRONG)
            .clearQuorum()
            .clearWantReceipt()
            .build();
    return new Request(
        Operation.newBuilder().setGet(get).build(),
        header,
        write.target(),
        deadlineNanos,
        write.session());
  }
}
