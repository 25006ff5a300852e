package bench.transfers;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toMap;

import bench.Bank;
import bench.Initializer;
import io.capstan.Capstan;
import io.capstan.CapstanException;
import io.capstan.Codec;
import io.capstan.Entry;
import io.capstan.Keyspace;
import io.capstan.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Transfers in Capstan's transactions. Each reads both accounts in one call, and sends both writes
 * with the commit. Properties: {@code seeds} and {@code keyspace}.
 */
public final class TransfersAdapter extends Bank {
  private Capstan client;
  private Keyspace<String, Long> accounts;

  @Initializer
  @Override
  protected void connect(Map<String, String> properties) {
    client =
        Capstan.builder()
            .seeds(requireNonNull(properties.get("seeds")).split(","))
            .deadline(Duration.ofSeconds(30))
            .build();
    accounts =
        client
            .keyspace(requireNonNull(properties.get("keyspace")), Codec.utf8(), Codec.number())
            .at(Level.STRONG);
  }

  @Override
  protected void openAccounts(Map<String, Long> balances) {
    for (CapstanException failure : accounts.putAll(balances).failed().values()) {
      throw failure;
    }
  }

  @Override
  protected void transfer(String from, String to, long amount) {
    client.transact(tx -> {
      Map<String, Long> before = tx.getAll(accounts, List.of(from, to));
      tx.put(accounts, from, balance(before, from) - amount);
      tx.put(accounts, to, balance(before, to) + amount);
    });
  }

  @Override
  protected Map<String, Long> balances() {
    return accounts.scan().collect(toMap(Entry::key, Entry::value));
  }

  @Override
  public void close() {
    client.close();
  }
}
