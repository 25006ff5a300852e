package bench;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** An adapter whose calls block, so that each operation in flight occupies a thread. */
public abstract class BlockingAdapter implements KvAdapter {
  /** Returns the value, or null if the key is absent. */
  protected abstract byte @Nullable [] read(byte[] key);

  protected abstract void write(byte[] key, byte[] value);

  @Override
  public final boolean blocks() {
    return true;
  }

  @Override
  public final CompletionStage<?> get(byte[] key) {
    return completedFuture(read(key));
  }

  @Override
  public final CompletionStage<?> put(byte[] key, byte[] value) {
    write(key, value);
    return completedFuture(true);
  }
}
