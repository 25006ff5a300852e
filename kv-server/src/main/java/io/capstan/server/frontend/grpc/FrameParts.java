package io.capstan.server.frontend.grpc;

import io.capstan.limits.Limits;
import io.capstan.v1.RequestFrame;

/**
 * The division of a very large frame into parts, which a pipeline starts like separate frames. Its
 * backpressure then applies within the frame, and other clients get their turn on the workers. Not
 * thread-safe.
 */
final class FrameParts {
  /** The number of operations at which a part ends. The Java client's frames are smaller. */
  static final int OPERATIONS_MAX = 1024;

  private final RequestFrame frame;
  private int index;
  private int position;

  FrameParts(RequestFrame frame) {
    this.frame = frame;
  }

  boolean hasNext() {
    return index < frame.getItemsCount();
  }

  RequestFrame next() {
    RequestFrame.Builder part = RequestFrame.newBuilder().setContext(frame.getContext());
    for (int operations = 0; operations < OPERATIONS_MAX && hasNext(); ) {
      RequestFrame.Item item = nextItem();
      part.addItems(item);
      operations += PackedItems.operations(item);
    }
    return part.build();
  }

  /** Returns the next item, or the next operation of an item that is too large to serve packed. */
  private RequestFrame.Item nextItem() {
    RequestFrame.Item item = frame.getItems(index);
    int operations = PackedItems.operations(item);
    if (operations > Limits.BATCH_OPERATIONS_MAX) {
      item = PackedItems.single(item, position);
      position = (position + 1) % operations;
    }
    if (position == 0) {
      index++;
    }
    return item;
  }
}
