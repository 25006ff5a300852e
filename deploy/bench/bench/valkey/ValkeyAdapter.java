package bench.valkey;

import bench.KvAdapter;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.ArrayOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.ProtocolKeyword;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A Valkey primary with replicas behind the benchmark harness. A put ends when {@code WAITAOF 1 1}
 * has: the primary and one replica have synced it. With the property {@code wait=memory} it is
 * {@code WAIT 1}: one replica has it. Both hold up their connection, so all puts that are sent
 * meanwhile share the next one, and gets have a connection of their own.
 */
public final class ValkeyAdapter implements KvAdapter {
  private static final ByteArrayCodec BYTES = ByteArrayCodec.INSTANCE;

  private RedisClient client;
  private RedisAsyncCommands<byte[], byte[]> writes;
  private RedisAsyncCommands<byte[], byte[]> reads;
  private boolean synced;

  // Guarded by this.
  private List<CompletableFuture<?>> waiting = new ArrayList<>();
  private boolean asking;

  private enum Keyword implements ProtocolKeyword {
    WAITAOF;

    @Override
    public byte[] getBytes() {
      return name().getBytes(StandardCharsets.US_ASCII);
    }
  }

  @Override
  public void open(Map<String, String> properties) {
    synced = !"memory".equals(properties.get("wait"));
    client = RedisClient.create("redis://127.0.0.1:16371");
    writes = client.connect(BYTES).async();
    reads = client.connect(BYTES).async();
  }

  @Override
  public synchronized CompletionStage<?> put(byte[] key, byte[] value) {
    CompletionStage<String> set = writes.set(key, value);
    CompletableFuture<?> replicated = new CompletableFuture<>();
    waiting.add(replicated);
    if (!asking) {
      ask();
    }
    return replicated.thenCompose(done -> set);
  }

  private synchronized void ask() {
    List<CompletableFuture<?>> covered = waiting;
    waiting = new ArrayList<>();
    asking = !covered.isEmpty();
    if (!asking) {
      return;
    }
    // Also before WAITAOF: a replica answers the first question before it has synced.
    CompletionStage<?> answer = writes.waitForReplication(1, 0);
    if (synced) {
      CommandArgs<byte[], byte[]> oneEach = new CommandArgs<>(BYTES).add(1).add(1).add(0);
      answer = writes.dispatch(Keyword.WAITAOF, new ArrayOutput<>(BYTES), oneEach);
    }
    answer.whenComplete(
        (count, failure) -> {
          for (CompletableFuture<?> put : covered) {
            if (failure == null) {
              put.complete(null);
            } else {
              put.completeExceptionally(failure);
            }
          }
          ask();
        });
  }

  @Override
  public CompletionStage<?> get(byte[] key) {
    return reads.get(key);
  }

  @Override
  public void close() {
    client.shutdown();
  }
}
