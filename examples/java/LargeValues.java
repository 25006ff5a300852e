import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Key;
import io.capstan.Keyspace;
import io.capstan.KeyspaceSpec;
import io.capstan.Level;
import io.capstan.OutcomeUnknownException;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A store for values of any size, as chunks and a manifest; see docs/how-to/large-values.md. The
 * main method checks the store against concurrent writers and an abandoned upload.
 *
 * <pre>java -cp 'client/*' LargeValues.java [HOST:PORT]</pre>
 */
public class LargeValues {
  private static final int CHUNK_BYTES = 256 * 1024;
  private static final Duration UPLOAD_TTL = Duration.ofMinutes(10);

  private final Capstan client;
  private final Keyspace<Key, String> rows;
  private final Keyspace<Key, byte[]> chunks;

  /** The content of a manifest row: the upload that holds the value, and its number of chunks. */
  record Manifest(String upload, int count) {
    static Manifest parse(String text) {
      String[] fields = text.split(" ", -1);
      return new Manifest(fields[0], Integer.parseInt(fields[1]));
    }

    String text() {
      return upload + " " + count;
    }
  }

  LargeValues(Capstan client) {
    this.client = client;
    client.keyspaces().ensure(KeyspaceSpec.strong("files").defaultLevel(Level.STRONG));
    rows = client.keyspace("files", Codec.tuple(), Codec.utf8());
    chunks = client.keyspace("files", Codec.tuple(), Codec.bytes());
  }

  /** Stores a value. Of concurrent writers, the last to publish wins. */
  void put(String name, byte[] value) {
    publish(name, upload(name, value));
  }

  /** Writes chunks that no reader can find yet. After any failure, start a new upload. */
  Manifest upload(String name, byte[] value) {
    String id = UUID.randomUUID().toString();
    rows.put(Key.of("upload", id), name, UPLOAD_TTL); // before the first chunk, and never again
    int count = 0;
    for (int start = 0; start < value.length; start += CHUNK_BYTES) {
      byte[] chunk = Arrays.copyOfRange(value, start, Math.min(start + CHUNK_BYTES, value.length));
      chunks.put(Key.of("chunk", name, id, count++), chunk);
      if (!rows.touch(Key.of("upload", id), UPLOAD_TTL)) {
        throw new IllegalStateException("the upload has expired");
      }
    }
    return new Manifest(id, count);
  }

  /** Makes an upload the current value, unless its chunks may have been collected. */
  void publish(String name, Manifest manifest) {
    Key marker = Key.of("upload", manifest.upload());
    while (true) {
      try {
        client.transact(tx -> {
          if (tx.get(rows, marker).isEmpty()) {
            throw new IllegalStateException("the upload has expired");
          }
          tx.delete(rows, marker);
          tx.put(rows, Key.of("manifest", name), manifest.text());
        });
        return;
      } catch (OutcomeUnknownException e) {
        if (e.pendingWrite().orElseThrow(() -> e).settle(Duration.ofMinutes(1))) {
          return;
        }
      }
    }
  }

  /** Returns a whole value that was current at some time during the call. */
  Optional<byte[]> get(String name) {
    Optional<String> current = rows.get(Key.of("manifest", name));
    while (current.isPresent()) {
      Optional<byte[]> value = assemble(name, Manifest.parse(current.get()));
      if (value.isPresent()) {
        return value;
      }
      // A chunk is missing, so the value must have been replaced or deleted, and then collected.
      Optional<String> next = rows.get(Key.of("manifest", name));
      if (next.equals(current)) {
        throw new IllegalStateException("a chunk of " + name + " is lost");
      }
      current = next;
    }
    return Optional.empty();
  }

  private Optional<byte[]> assemble(String name, Manifest manifest) {
    ByteArrayOutputStream value = new ByteArrayOutputStream();
    for (int i = 0; i < manifest.count(); i++) {
      Optional<byte[]> chunk = chunks.get(Key.of("chunk", name, manifest.upload(), i));
      if (chunk.isEmpty()) {
        return Optional.empty();
      }
      value.writeBytes(chunk.get());
    }
    return Optional.of(value.toByteArray());
  }

  /** Deletes a value. The next collection removes its chunks. */
  void delete(String name) {
    rows.delete(Key.of("manifest", name));
  }

  /** Deletes the chunks of uploads that are neither current nor in progress, and counts them. */
  long collect() {
    List<Key> uploads =
        chunks
            .range(Key.of("chunk"))
            .keys()
            .map(key -> Key.of("chunk", key.getString(1), key.getString(2)))
            .distinct()
            .toList();
    long deleted = 0;
    for (Key prefix : uploads) {
      if (isGarbage(prefix.getString(1), prefix.getString(2))) {
        deleted += chunks.deletePrefix(prefix);
      }
    }
    return deleted;
  }

  /** Reads the marker and the manifest at one instant. An answer of true stays true. */
  private boolean isGarbage(String name, String id) {
    return client.transactAndGet(tx -> {
      boolean inProgress = tx.get(rows, Key.of("upload", id)).isPresent();
      Optional<Manifest> current = tx.get(rows, Key.of("manifest", name)).map(Manifest::parse);
      return !inProgress && !current.map(Manifest::upload).equals(Optional.of(id));
    });
  }

  public static void main(String[] arguments) throws InterruptedException {
    String seed = arguments.length > 0 ? arguments[0] : "127.0.0.1:7400";
    try (Capstan client = Capstan.builder().seeds(seed).deadline(Duration.ofSeconds(30)).build()) {
      LargeValues store = new LargeValues(client);
      store.checkRaces();
      store.checkUploadInProgress();
      store.checkAbandonedUpload();
      store.delete("video");
      store.collect();
      require(store.chunkCount() == 0, "chunks are left");
      System.out.println("After the value was deleted and collected, no chunk is left.");
    }
  }

  private void checkRaces() {
    put("video", sample(0));
    Executor threads = task -> new Thread(task).start();
    List<CompletableFuture<?>> writers = new ArrayList<>();
    for (int writer = 1; writer <= 4; writer++) {
      int first = writer * 10;
      Runnable write = () -> List.of(0, 1, 2).forEach(i -> put("video", sample(first + i)));
      writers.add(CompletableFuture.runAsync(write, threads));
    }
    CompletableFuture<?> written =
        CompletableFuture.allOf(writers.toArray(CompletableFuture[]::new));
    AtomicInteger reads = new AtomicInteger();
    Runnable read =
        () -> {
          byte[] value = get("video").orElseThrow();
          require(Arrays.equals(value, sample(value[0])), "a value is torn");
          reads.incrementAndGet();
        };
    List<CompletableFuture<?>> others = new ArrayList<>();
    for (Runnable task : List.<Runnable>of(read, read, this::collect)) {
      others.add(CompletableFuture.runAsync(() -> repeatUntil(written, task), threads));
    }
    written.join();
    others.forEach(CompletableFuture::join);
    collect();
    require(chunkCount() == 12, "not exactly one value is left");
    System.out.println("4 writers, 2 readers and a collector raced: " + reads + " whole reads.");
    System.out.println("Only the 12 chunks of the current value are left.");
  }

  private void checkUploadInProgress() {
    Manifest slow = upload("video", sample(1));
    require(collect() == 0, "an upload in progress was collected");
    publish("video", slow);
    require(Arrays.equals(get("video").orElseThrow(), sample(1)), "the upload is incomplete");
    collect();
    System.out.println("An upload in progress survived a collection, and was published.");
  }

  private void checkAbandonedUpload() throws InterruptedException {
    Manifest stalled = upload("video", sample(2));
    Key marker = Key.of("upload", stalled.upload());
    rows.touch(marker, Duration.ofMillis(100)); // instead of waiting for ten minutes
    while (rows.exists(marker)) {
      Thread.sleep(100);
    }
    require(collect() == 12, "the abandoned upload was not collected");
    try {
      publish("video", stalled);
      throw new AssertionError("a collected upload was published");
    } catch (IllegalStateException e) {
      System.out.println("An abandoned upload was collected, and its late publication failed.");
    }
    require(Arrays.equals(get("video").orElseThrow(), sample(1)), "the value has changed");
  }

  private long chunkCount() {
    return chunks.range(Key.of("chunk")).keys().count();
  }

  /** Returns 3 MiB that begin with the given byte, and in which every chunk is different. */
  private static byte[] sample(int first) {
    byte[] value = new byte[3 << 20];
    for (int i = 0; i < value.length; i++) {
      value[i] = (byte) (first + i / CHUNK_BYTES);
    }
    return value;
  }

  private static void repeatUntil(CompletableFuture<?> end, Runnable task) {
    do {
      task.run();
    } while (!end.isDone());
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new AssertionError(otherwise);
    }
  }
}
