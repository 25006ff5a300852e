package io.capstan.server.frontend.grpc;

import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.OperationTraits.Effect;
import io.capstan.protocol.OperationTraits.Rows;
import io.capstan.server.scheduling.LoopTasks;
import io.capstan.v1.RequestFrame;
import java.util.List;

/**
 * The rule for which request frames an event loop starts itself. No item of such a frame may read
 * from disk as it starts. That holds for packs, and for a STRONG write of one row, whose condition
 * is evaluated only when its log entry is applied.
 */
final class InlineFrames {
  /** The cost of a frame that exceeds every budget. */
  static final long NEVER = Long.MAX_VALUE;

  /** The number of packed operations that take as long to start as a single one. */
  static final int SINGLE_COST = 4;

  private InlineFrames() {}

  /** Returns the cost of starting the items, as for {@link LoopTasks#offer}, or {@link #NEVER}. */
  static long cost(List<RequestFrame.Item> items) {
    int operations = 0;
    long bytes = PackedItems.valueBytes(items);
    for (RequestFrame.Item item : items) {
      if (PackedItems.isPacked(item)) {
        operations += PackedItems.operations(item);
      } else if (onlyJoinsTheLog(item)) {
        operations += SINGLE_COST;
        bytes += item.getOperation().getSerializedSize();
      } else {
        return NEVER;
      }
    }
    return LoopTasks.cost(operations, bytes);
  }

  /**
   * An EVENTUAL keyspace refuses every request id. A write with an idempotency key may have to look
   * up its outcome from before a conversion.
   */
  private static boolean onlyJoinsTheLog(RequestFrame.Item item) {
    OperationTraits traits = OperationTraits.of(item.getOperation());
    return traits.effect() == Effect.WRITES
        && traits.rows() == Rows.ONE
        && item.getHeader().hasRequestId()
        && item.getHeader().getIdempotencyKey().isEmpty();
  }
}
