package bench.increments;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import bench.Bank;
import bench.Initializer;
import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.WriteOp;
import io.capstan.client.routing.ClusterView;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Transfers that read nothing, and increment both balances atomically. The accounts are spread
 * evenly over three shards.
 *
 * <p>Properties: {@code seeds}, {@code keyspace}, and {@code call}, which is {@code batch} for one
 * {@code batchWrite}, or {@code increment} for a transaction with two calls of {@code
 * tx.increment}.
 */
public final class IncrementsAdapter extends Bank {
  private static final int SHARDS = 3;
  private static final int KEY_ATTEMPTS_MAX = 1_000;

  /** The key of each account. It changes only before the first transfer. */
  private final Map<String, byte[]> keys = new HashMap<>();

  private CapstanClient client;
  private String keyspace;
  private Keyspace rows;
  private boolean batches;

  @Initializer
  @Override
  protected void connect(Map<String, String> properties) {
    client =
        CapstanClient.builder()
            .seeds(requireNonNull(properties.get("seeds")).split(","))
            .deadline(Duration.ofSeconds(30))
            .build();
    client.connect(Duration.ofMinutes(1));
    keyspace = requireNonNull(properties.get("keyspace"));
    rows = client.keyspace(keyspace).with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
    batches = requireNonNull(properties.get("call")).equals("batch");
  }

  @Override
  protected void openAccounts(Map<String, Long> balances) {
    ClusterView view = client.cluster().toCompletableFuture().join();
    balances.forEach((account, balance) -> {
      byte[] key = keyIn(keys.size() % SHARDS, account, view);
      keys.put(account, key);
      rows.put(key, Long.toString(balance).getBytes(UTF_8));
    });
  }

  private static byte[] keyIn(int shard, String account, ClusterView view) {
    for (int attempt = 0; attempt < KEY_ATTEMPTS_MAX; attempt++) {
      ByteString key = ByteString.copyFromUtf8(account + "-" + attempt);
      if (view.shardOf(key) == shard) {
        return key.toByteArray();
      }
    }
    throw new IllegalStateException("the cluster needs " + SHARDS + " shards");
  }

  @Override
  protected void transfer(String from, String to, long amount) {
    byte[] debited = requireNonNull(keys.get(from));
    byte[] credited = requireNonNull(keys.get(to));
    if (batches) {
      var unused =
          rows.batchWrite(
              List.of(WriteOp.increment(debited, -amount), WriteOp.increment(credited, amount)));
    } else {
      client.transact(tx -> {
        tx.increment(keyspace, debited, -amount);
        tx.increment(keyspace, credited, amount);
      });
    }
  }

  @Override
  protected Map<String, Long> balances() {
    Map<String, Long> balances = new HashMap<>();
    keys.forEach((account, key) ->
        rows.get(key)
            .value()
            .ifPresent(
                row -> balances.put(account, Long.parseLong(new String(row.bytes(), UTF_8)))));
    return balances;
  }

  @Override
  public void close() {
    client.close();
  }
}
