package io.capstan.jepsen.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.TransactionContext;
import java.time.Duration;
import java.util.List;

/**
 * A {@link Teller} that must use only the API of release 3, because it is also linked against that
 * release.
 */
public final class ClientTeller implements Teller {
  static final String KEYSPACE = "strong";

  private final CapstanClient client;

  public ClientTeller(List<String> seeds, Duration deadline) {
    client = CapstanClient.builder().seeds(seeds).deadline(deadline).build();
  }

  @Override
  public void transfer(byte[] from, byte[] to, long amount) {
    client
        .transactions()
        .run(tx -> {
          add(tx, from, -amount);
          add(tx, to, amount);
        });
  }

  private static void add(TransactionContext tx, byte[] account, long amount) {
    tx.put(KEYSPACE, account, encode(decode(tx.get(KEYSPACE, account).orElseThrow()) + amount));
  }

  @Override
  public List<Long> balances(List<byte[]> accounts) {
    return client
        .keyspace(KEYSPACE)
        .with(RequestOptions.DEFAULT.withLevel(Level.STRONG))
        .batchGet(accounts)
        .value()
        .stream()
        .map(row -> decode(row.orElseThrow().bytes()))
        .toList();
  }

  static byte[] encode(long balance) {
    return Long.toString(balance).getBytes(UTF_8);
  }

  static long decode(byte[] balance) {
    return Long.parseLong(new String(balance, UTF_8));
  }

  @Override
  public void close() {
    client.close();
  }
}
