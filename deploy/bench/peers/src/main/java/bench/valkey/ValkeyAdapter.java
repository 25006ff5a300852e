package bench.valkey;

import bench.Initializer;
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
 * The adapter for a Valkey primary with two replicas.
 *
 * <p>A put completes after {@code WAITAOF 1 1}, when the primary and one replica have synced it.
 * With the property {@code wait=memory} it completes after {@code WAIT 1}, when one replica has
 * received it. Both commands block their connection, so the puts sent in the meantime share the
 * next wait, and gets use a separate connection.
 */
public final class ValkeyAdapter implements KvAdapter {
  private static final ByteArrayCodec BYTES = ByteArrayCodec.INSTANCE;

  private RedisClient client;
  private RedisAsyncCommands<byte[], byte[]> writes;
  private RedisAsyncCommands<byte[], byte[]> reads;
  private boolean synced;

  // Guarded by this.
  private List<CompletableFuture<?>> waiting = new ArrayList<>();
  private boolean waitInFlight;

  @SuppressWarnings("deprecation") // An enum has name(), which the interface deprecates.
  private enum Keyword implements ProtocolKeyword {
    WAITAOF;

    @Override
    public byte[] getBytes() {
      return name().getBytes(StandardCharsets.US_ASCII);
    }
  }

  @Initializer
  @Override
  public void open(Map<String, String> properties) {
    synced = !"memory".equals(properties.get("wait"));
    client = RedisClient.create("redis://127.0.0.1:" + properties.getOrDefault("port", "16371"));
    writes = client.connect(BYTES).async();
    reads = client.connect(BYTES).async();
  }

  @Override
  public synchronized CompletionStage<?> put(byte[] key, byte[] value) {
    CompletionStage<String> set = writes.set(key, value);
    CompletableFuture<?> replicated = new CompletableFuture<>();
    waiting.add(replicated);
    if (!waitInFlight) {
      awaitReplication();
    }
    return replicated.thenCompose(done -> set);
  }

  private synchronized void awaitReplication() {
    List<CompletableFuture<?>> covered = waiting;
    waiting = new ArrayList<>();
    waitInFlight = !covered.isEmpty();
    if (!waitInFlight) {
      return;
    }
    // WAIT also precedes WAITAOF, because a replica sends its first acknowledgment before it syncs.
    CompletionStage<?> answer = writes.waitForReplication(1, 0);
    if (synced) {
      CommandArgs<byte[], byte[]> oneEach = new CommandArgs<>(BYTES).add(1).add(1).add(0);
      answer = writes.dispatch(Keyword.WAITAOF, new ArrayOutput<>(BYTES), oneEach);
    }
    answer.whenComplete((count, failure) -> {
      for (CompletableFuture<?> put : covered) {
        if (failure == null) {
          put.complete(null);
        } else {
          put.completeExceptionally(failure);
        }
      }
      awaitReplication();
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
