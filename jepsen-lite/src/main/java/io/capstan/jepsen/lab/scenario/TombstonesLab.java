package io.capstan.jepsen.lab.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.load.BulkLoader;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * A lab that deletes all rows of an EVENTUAL keyspace while its three nodes are up. No tombstone
 * may remain five minutes after the last delete. The lab uses default settings, so the deletes
 * start only after the nodes' startup delay for tombstone GC. Brief runs use shorter settings.
 */
public final class TombstonesLab implements Lab {
  private static final int VALUE_BYTES = 200;
  private static final Duration LONGEST = Duration.ofMinutes(10);
  private static final BulkLoader BULK = new BulkLoader(64, LONGEST);

  private final Ticker ticker = Ticker.system();

  /**
   * The parameters of a seed.
   *
   * @param startDelay the {@code eventual-purge-start-delay} under these settings
   * @param limit the maximum time from the last acknowledged delete until no tombstone remains
   */
  private record Size(int rows, Map<String, String> settings, Duration startDelay, Duration limit) {
    static Size of(boolean brief) {
      return brief
          ? new Size(1_000, Tombstones.PURGED_SOON, Duration.ofSeconds(5), Duration.ofSeconds(45))
          : new Size(100_000, Map.of(), Duration.ofMinutes(15), Duration.ofMinutes(5));
    }
  }

  @Override
  public String name() {
    return "tombstones";
  }

  @Override
  public String description() {
    return "with all replicas up, no tombstone is left five minutes after the last delete";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(20);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws InterruptedException {
    Size size = Size.of(brief);
    try (LabCluster cluster = new LabCluster(context.directory(), name(), size.settings())) {
      long started = ticker.nanos();
      AsyncKeyspace rows = cluster.client().keyspaceAsync("eventual");
      byte[] value = "v".repeat(VALUE_BYTES).getBytes(UTF_8);
      BULK.writeUntilAcknowledged(size.rows(), row -> rows.put(key(seed, row), value));
      var unused = cluster.awaitSameRows(LONGEST);
      Duration delay = timeLeft(size.startDelay(), started);
      context
          .progress()
          .accept(
              "%,d rows written; tombstone GC can start in %d s"
                  .formatted(size.rows(), delay.toSeconds()));
      Await.sleep(delay);

      long begun = ticker.nanos();
      BULK.writeUntilAcknowledged(size.rows(), row -> rows.delete(key(seed, row)));
      Map<String, String> results = new TreeMap<>(Map.of("delete_seconds", seconds(since(begun))));
      String verdict = watch(new Tombstones(cluster), size, results, context);
      return new Outcome(size.rows(), verdict, verdict.equals("purged"), results);
    }
  }

  /** Monitors the tombstones after the last acknowledged delete and returns the verdict. */
  private String watch(
      Tombstones tombstones, Size size, Map<String, String> results, LabContext context) {
    long deleted = ticker.nanos();
    boolean shown = tombstones.awaitShown(size.rows(), size.limit());
    long most = tombstones.remaining();
    results.put("shown_rows", Long.toString(most));
    context.progress().accept("all rows deleted; the nodes report %,d tombstones".formatted(most));
    if (!shown) {
      return "unseen";
    }
    boolean gone = tombstones.awaitGone(timeLeft(size.limit(), deleted));
    Duration took = since(deleted);
    long left = tombstones.remaining();
    results.put("left_rows", Long.toString(left));
    results.put("purged_rows", Long.toString(tombstones.purged()));
    results.put(gone ? "zero_after_seconds" : "waited_seconds", seconds(took));
    context.progress().accept("%,d tombstones remain after %s s".formatted(left, seconds(took)));
    if (!gone || took.compareTo(size.limit()) > 0) {
      return "late";
    }
    return tombstones.arePurgedByAll(size.rows()) ? "purged" : "uncounted";
  }

  private static byte[] key(long seed, int row) {
    return (seed + ":" + row).getBytes(UTF_8);
  }

  private Duration since(long nanos) {
    return Duration.ofNanos(ticker.nanos() - nanos);
  }

  /** Returns what remains of a duration that started at {@code begunNanos}, at least zero. */
  private Duration timeLeft(Duration total, long begunNanos) {
    Duration left = total.minus(since(begunNanos));
    return left.isNegative() ? Duration.ZERO : left;
  }

  private static String seconds(Duration time) {
    return String.format(Locale.ROOT, "%.1f", time.toMillis() / 1e3);
  }
}
