package io.capstan.jepsen.network.proxy;

import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One direction of a proxied call, which drops, duplicates or reorders messages according to their
 * {@link Fate}.
 *
 * <p>A reordered message, or the duplicate of a message, is held until the next message arrives,
 * the stream ends, or {@value #HELD_MILLIS} ms pass. If the stream ends after a single message, the
 * call may be unary and unable to carry a second one, so the duplicate is passed to a separate
 * consumer. If all messages were dropped, the end of the stream is dropped too, because it travels
 * with the last message.
 *
 * <p>Confined to one event loop.
 */
final class MessageStream {
  private static final int HELD_MILLIS = 50;

  private final EventExecutor eventLoop;
  private final Supplier<Fate> fates;
  private final Consumer<byte[]> target;
  private final Consumer<byte[]> repeat;
  private byte @Nullable [] held;
  private boolean heldIsCopy;
  private @Nullable Future<?> timer;
  private long received;
  private long forwarded;

  /**
   * Creates a stream.
   *
   * @param target receives the forwarded messages
   * @param repeat receives the duplicate of a stream's only message, before the stream ends
   */
  MessageStream(
      EventExecutor eventLoop,
      Supplier<Fate> fates,
      Consumer<byte[]> target,
      Consumer<byte[]> repeat) {
    this.eventLoop = eventLoop;
    this.fates = fates;
    this.target = target;
    this.repeat = repeat;
  }

  void message(byte[] message) {
    received++;
    if (heldIsCopy) {
      release();
    }
    Fate fate = fates.get();
    if (fate == Fate.LATER && held == null) {
      hold(message, false);
    } else if (fate != Fate.LOST) {
      forward(message);
      release();
      if (fate == Fate.TWICE) {
        hold(message, true);
      }
    }
  }

  private void forward(byte[] message) {
    forwarded++;
    target.accept(message);
  }

  private void hold(byte[] message, boolean copy) {
    held = message;
    heldIsCopy = copy;
    timer = eventLoop.schedule(this::release, HELD_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void release() {
    byte[] late = takeHeld();
    if (late != null) {
      forward(late);
    }
  }

  /** Removes and returns the held message, or returns null if there is none. */
  private byte @Nullable [] takeHeld() {
    byte[] late = held;
    held = null;
    heldIsCopy = false;
    if (timer != null) {
      timer.cancel(false);
    }
    return late;
  }

  /** Handles the end of the stream, which {@code end} forwards. */
  void end(Runnable end) {
    if (heldIsCopy && received == 1) {
      byte[] copy = takeHeld();
      if (copy != null) {
        repeat.accept(copy);
      }
    }
    release();
    if (forwarded > 0 || received == 0) {
      end.run();
    }
  }

  /** Discards the held message. */
  void cancel() {
    var unused = takeHeld();
  }
}
