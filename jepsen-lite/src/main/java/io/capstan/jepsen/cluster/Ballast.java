package io.capstan.jepsen.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.runtime.Randoms;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;

/** Incompressible filler rows in a dedicated keyspace, used to make a STRONG shard large. */
public final class Ballast {
  public static final String KEYSPACE = "ballast";
  public static final int ROW_BYTES = 16 << 10;

  private static final int IN_FLIGHT = 64;
  private static final Duration BATCH_MAX = Duration.ofMinutes(2);

  private Ballast() {}

  /** Creates the keyspace, and blocks until it has about this many bytes. */
  public static void load(CapstanClient client, long bytes) {
    Keyspaces.ensure(
        client,
        KEYSPACE,
        () ->
            client
                .admin()
                .createKeyspace(KEYSPACE, Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance()));
    AsyncKeyspace rows = client.keyspaceAsync(KEYSPACE);
    for (long next = 0; next * ROW_BYTES < bytes; next += IN_FLIGHT) {
      long first = next;
      var unused =
          Retried.get(
              "ballast is written",
              BATCH_MAX,
              () ->
                  LongStream.range(first, first + IN_FLIGHT)
                      .mapToObj(number -> put(rows, number).toCompletableFuture())
                      .toList()
                      .stream()
                      .map(CompletableFuture::join)
                      .toList());
    }
  }

  public static CompletionStage<?> put(AsyncKeyspace rows, long number) {
    byte[] value = new byte[ROW_BYTES];
    Randoms.seeded(number).nextBytes(value);
    return rows.put("%012d".formatted(number).getBytes(UTF_8), value);
  }
}
