package io.capstan.server.frontend.grpc;

import io.capstan.limits.Limits;
import io.capstan.v1.RequestFrame;

/**
 * The division of a very large frame into subframes, which a pipeline starts like separate frames.
 * Its backpressure then applies within the frame, and other clients get their share of the workers.
 * Not thread-safe.
 */
final class Subframes {
  /** The number of operations at which a subframe ends. The Java client's frames are smaller. */
  static final int OPERATIONS_MAX = 1024;

  private final RequestFrame frame;
  private int index;
  private int position;

  Subframes(RequestFrame frame) {
    this.frame = frame;
  }

  boolean hasNext() {
    return index < frame.getItemsCount();
  }

  RequestFrame next() {
    RequestFrame.Builder subframe = RequestFrame.newBuilder().setContext(frame.getContext());
    for (int operations = 0; operations < OPERATIONS_MAX && hasNext(); ) {
      RequestFrame.Item item = nextItem();
      subframe.addItems(item);
      operations += PackedItems.operations(item);
    }
    return subframe.build();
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
