package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static io.capstan.jepsen.e2e.StoredRows.bytes;
import static io.capstan.jepsen.e2e.StoredRows.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.WriteOp;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.client.routing.ClusterView;
import io.capstan.jepsen.e2e.StoredRows.Expiring;
import io.capstan.v1.Grant;
import io.capstan.v1.Role;
import io.capstan.v1.Shard;
import io.capstan.v1.User;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The contents of the cluster that release 3 stored. Its shard was split into four, and two of
 * those were merged. Node n3 was killed after the backup; n1 and n2 were killed during transfers
 * across shards. Its history, lock, queue and registers are like those of {@link StoredRelease2}.
 */
final class StoredRelease3 {
  static final StoredCluster CLUSTER =
      new StoredCluster("/released/format2-e3133d3.packed", "8750e5484a9e9f3a4627bafab74a3ebb", 1);

  /** The file with the session token of the client that wrote the rows. */
  static final String SESSION = "state/capstan/session-6db968f35eded605";

  /** All keyspaces except {@code carts}, which holds CRDTs, and {@code bank}. */
  static final List<StoredRows> ROWS =
      List.of(
          new StoredRows(
              "strong",
              "3001 303e3e4507fab0e8d7daa4dbb421096214155c65fd6608ab83def00bfef74dd9",
              expiring("01000000000000001400000000", "2035-03-19T06:18:12.169Z")),
          new StoredRows(
              "eventual",
              "3000 37552811d89a35de2d9fa4c03cd48ea86648b99d0d0881019162d4b442398c49",
              expiring(
                  "0201a2cabfcfcf0000421475bcd0f4d4f7b4468a54bf59ec660000000000000002",
                  "2035-03-19T06:18:17.935Z")),
          new StoredRows(
              "pinned",
              "2999 0dc3f3364e4d3b9cd0294f959ad5c72c21d2438bb14a8f6ac4d78ca80223bdf6",
              expiring("01000000000000002700000000", "2035-03-19T06:18:21.172Z")),
          new StoredRows(
              "orders", "3 3deaf2eedc9ff76dc36353e072b7286f78700cd36cc2b780296194bb4e2b260d"),
          new StoredRows(
              "config", "4 b6fa77cf064c3b237943aa86e43a2ced28a1395700af4941af5c893e36a7cb07"),
          new StoredRows(
              "etcd", "1 0159d8f801950183213ce8f39fbdb9bd5a5ef76c08dcf2bf08f493cf86f1f2eb"),
          new StoredRows(
              "flags", "1 78fab6497bc9916ead6137ae2749b77d12cf765a5f12d22ff55ac7cb5810ae21"));

  private static final List<byte[]> ACCOUNTS =
      IntStream.range(0, 200).mapToObj(i -> bytes("a%03d".formatted(i))).toList();

  private StoredRelease3() {}

  private static Expiring expiring(String version, String end) {
    return new Expiring("expiring", "later", version, Instant.parse(end), false);
  }

  static void assertLayout(CapstanClient client) {
    ClusterView view = get(client.admin().latestCluster());
    assertEquals(List.of(64, 64, 128), view.shards().stream().map(Shard::getSlices).toList());
    assertTrue(view.keyspace("pinned").orElseThrow().getPinned());
  }

  /**
   * Asserts that no account is still locked, and that no transfer is half applied. The balances
   * depend on which unacknowledged log entries survive the first election; their total does not.
   */
  static void assertBank(CapstanClient client) {
    Keyspace bank = client.keyspace("bank");
    List<WriteOp> writes =
        ACCOUNTS.stream().map(account -> WriteOp.increment(account, 0, Duration.ZERO)).toList();
    assertTrue(bank.batchWrite(writes).value().applied());
    assertEquals(
        20_000,
        bank.batchGet(ACCOUNTS).value().stream()
            .mapToLong(balance -> Long.parseLong(text(balance.orElseThrow().bytes())))
            .sum());
  }

  static void assertCrdts(CapstanClient client) {
    StoredRelease2.assertCrdts(client);
    AsyncCounters counters = new AsyncCounters(client.keyspaceAsync("carts"));
    assertEquals(1L, get(counters.get(bytes("reset"))).value());
  }

  static void assertUser(CapstanClient client) {
    Grant.Builder write = Grant.newBuilder().setRole(Role.ROLE_WRITE).setKeyspace("orders");
    assertEquals(
        List.of(User.newBuilder().setName("shop").addGrants(write).build()),
        get(client.admin().users()));
  }
}
