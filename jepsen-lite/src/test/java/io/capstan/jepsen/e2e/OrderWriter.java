package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.Expected;
import io.capstan.client.Keyspace;
import io.capstan.client.ScanRange;
import io.capstan.client.WriteOp;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * A client that writes orders in every way that release 4 can, and that can be linked against that
 * release. Each call uses a new prefix, and returns all rows of the keyspace.
 */
public final class OrderWriter implements Function<String, Map<String, String>> {
  static final String KEYSPACE = "orders";
  static final String OPEN = "{\"status\":\"open\"}";
  static final String DONE = "{\"status\":\"done\"}";

  private final List<String> seeds;

  public OrderWriter(List<String> seeds) {
    this.seeds = seeds;
  }

  /** Leaves the rows ending in 0, 1 and 2 open, and those ending in 3, 4 and 5 done. */
  @Override
  public Map<String, String> apply(String prefix) {
    try (CapstanClient client =
        CapstanClient.builder().seeds(seeds).deadline(Duration.ofSeconds(30)).build()) {
      Keyspace orders = client.keyspace(KEYSPACE);
      for (String name : List.of("0", "1", "3", "4", "5", "deleted", "range1", "range2")) {
        orders.put(bytes(prefix + name), bytes(OPEN));
      }
      orders.put(bytes(prefix + "text"), bytes("no JSON"));
      orders.touch(bytes(prefix + "1"), Duration.ofDays(1));
      orders.batchWrite(List.of(WriteOp.put(bytes(prefix + "2"), bytes(OPEN))));
      orders.compareAndSet(bytes(prefix + "3"), Expected.value(bytes(OPEN)), bytes(DONE));
      client.transact(tx ->
          List.of("4", "5").forEach(name -> tx.put(KEYSPACE, bytes(prefix + name), bytes(DONE))));
      orders.delete(bytes(prefix + "deleted"));
      orders.deleteRange(ScanRange.prefix(bytes(prefix + "range")));
      Map<String, String> rows = new TreeMap<>();
      orders
          .scan(ScanRange.all())
          .forEachRemaining(
              row -> rows.put(new String(row.key(), UTF_8), new String(row.value(), UTF_8)));
      return rows;
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
