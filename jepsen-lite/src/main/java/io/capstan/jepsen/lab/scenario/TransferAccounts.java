package io.capstan.jepsen.lab.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.TransactionContext;
import io.capstan.client.routing.ClusterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Accounts whose balances start at zero. Neighbors in the list are in different shards. */
record TransferAccounts(List<byte[]> keys) {
  static final int SHARDS = 3;
  static final String KEYSPACE = "strong";

  static TransferAccounts named(String prefix, int count, ClusterView view) {
    List<byte[]> keys = new ArrayList<>();
    for (int i = 0; keys.size() < count; i++) {
      ByteString key = ByteString.copyFromUtf8(prefix + i);
      if (view.shardOf(key) == keys.size() % SHARDS) {
        keys.add(key.toByteArray());
      }
    }
    return new TransferAccounts(keys);
  }

  void put(CapstanClient client, int account) {
    client.keyspace(KEYSPACE).put(key(account), encode(0));
  }

  void writeTwo(CapstanClient client, int first, int second) {
    client.transact(tx -> {
      tx.put(KEYSPACE, key(first), encode(0));
      tx.put(KEYSPACE, key(second), encode(0));
    });
  }

  /** Reads two accounts, one after the other, and moves one unit between them. */
  void transfer(CapstanClient client, int from, int to) {
    client.transact(tx -> {
      add(tx, key(from), -1);
      add(tx, key(to), 1);
    });
  }

  long total(CapstanClient client) {
    return client.transactAndGet(tx -> tx.getAll(KEYSPACE, keys)).stream()
        .mapToLong(TransferAccounts::decode)
        .sum();
  }

  static void add(TransactionContext tx, byte[] key, long delta) {
    tx.put(KEYSPACE, key, encode(decode(tx.get(KEYSPACE, key)) + delta));
  }

  byte[] key(int account) {
    return keys.get(account % keys.size());
  }

  private static byte[] encode(long balance) {
    return Long.toString(balance).getBytes(UTF_8);
  }

  private static long decode(Optional<byte[]> row) {
    return row.map(bytes -> Long.parseLong(new String(bytes, UTF_8))).orElse(0L);
  }
}
