package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static io.capstan.jepsen.e2e.StoredRows.bytes;
import static io.capstan.jepsen.e2e.StoredRows.hex;
import static io.capstan.jepsen.e2e.StoredRows.text;
import static io.capstan.jepsen.e2e.StoredRows.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.ShardHistory;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.client.merge.AsyncMaps;
import io.capstan.client.merge.AsyncSets;
import io.capstan.client.merge.AsyncSiblings;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.jepsen.e2e.StoredRows.Expiring;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Change;
import io.capstan.v1.Grant;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Role;
import io.capstan.v1.RowRevision;
import io.capstan.v1.User;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseTimeToLiveRequest;
import io.etcd.jetcd.api.LeaseTimeToLiveResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.grpc.Channel;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The contents of the cluster that release 2 stored, with an assertion for each feature. Its Raft
 * logs are purged. Node n3 was killed after the backup and missed the last writes; then n1 was
 * killed and n2 stopped.
 */
final class StoredRelease2 {
  static final StoredCluster CLUSTER =
      new StoredCluster("/released/format1-f4630a2.packed", "1a0019da9fdd718292fe2661063e14a2", 2);

  /** The file with the session token of the client that wrote the rows. */
  static final String SESSION = "state/capstan/session-b0faa6dbd06a28b7";

  static final Expiring WORKER =
      new Expiring(
          "{etcd}worker/a",
          "here",
          "01000000000000005f00000000",
          Instant.parse("2034-11-28T22:00:40Z"),
          true);

  /** All keyspaces except {@code carts}, whose rows are the parts of CRDTs. */
  static final List<StoredRows> ROWS =
      List.of(
          new StoredRows(
              "strong",
              "3001 1e13f54b7a4cf1a42621c4d8f97c31c5a548e65cc9901dc29d7b11c9e2f481d2",
              new Expiring(
                  "long-life",
                  "x",
                  "01000000000000005400000000",
                  Instant.parse("2035-03-15T09:33:58.525Z"),
                  false)),
          new StoredRows(
              "eventual",
              "3000 ea6d352bc239d0218dc750de38409650566a396f0aad6bd7674d4885a28ccb21",
              new Expiring(
                  "long-life",
                  "x",
                  "0201a2b6d9871700002bbd5b82afe588d4f6ff9ffb7eba29810000000000000002",
                  Instant.parse("2035-03-15T09:33:58.935Z"),
                  false)),
          new StoredRows(
              "orders", "3 c89101af2f5817802cc03687007aee95da428d2765329a870e61d4ef36e6c5c7"),
          new StoredRows(
              "config", "4 91cd4ed62ec7c7344f8c83d97019ed9b66bf6055a7dcab11d164bf4f3187039f"),
          new StoredRows(
              "etcd", "1 9c82f8536705b856fd013c59f8355ae3567f117bfd6438bf89de1269812c997b", WORKER),
          new StoredRows(
              "flags", "1 b679a35f4635d15a187a73702f17cea68669e4f0a12b36dd7dfa1ecc5653be65"));

  /** The key, value and version of each lost write, and the version that replaced it. */
  private static final List<List<String>> CONFLICTS =
      List.of(
          List.of(
              "0041",
              "0041;LATIN CAPITAL LETTER A;Lu;0;L;;;;;N;;;;0061;",
              "0201a2b6d9201b0001e2b87939d21886f749cfabe218bee97e0000000000000042",
              "0201a2b6d9817c00002bbd5b82afe588d4f6ff9ffb7eba29810000000000000001"),
          List.of(
              "0042",
              "0042;LATIN CAPITAL LETTER B;Lu;0;L;;;;;N;;;;0062;",
              "0201a2b6d9201b0002e2b87939d21886f749cfabe218bee97e0000000000000043",
              "0201a2b6da488800001c93691aec35a83fae9e2cca95dd183f0000000000000002"),
          List.of(
              "cart",
              "old",
              "0201a2b6d9c7b00000be2d3905c0bfc24d42b001511d40f1180000000000000001",
              "0201a2b6d9dcd4000022e1b31c7ee4253dbcdb56c67def42280000000000000001"));

  private StoredRelease2() {}

  static void assertHistory(CapstanClient client) {
    ShardHistory shard = history(client, "{c}");
    assertEquals(
        List.of("2 red", "3 green", "4 blue"),
        changes(shard, "{c}colour").stream()
            .map(change -> change.getRevision() + " " + change.getAfter().getValue().toStringUtf8())
            .toList());
    Range beforeDeletion =
        Range.newBuilder().setKeys(KeyRanges.one(utf8("{c}gone"))).setRevision(5).build();
    assertEquals(utf8("x"), get(shard.range(beforeDeletion)).getRange().getRows(0).getValue());
  }

  /** Asserts that the lock is free, and that its next fencing token exceeds the last one. */
  static void assertLock(CapstanClient client) {
    long lastToken = Long.parseLong(value(client.keyspace("orders"), "{fence}"));
    ShardHistory shard = history(client, "{billing}");
    List<Change> past = changes(shard, "{billing}lock/");
    assertEquals(lastToken, past.get(past.size() - 2).getAfter().getCreated());

    WaitQueue lock = new WaitQueue(shard, utf8("{billing}lock"));
    assertEquals(List.of(), get(lock.members()).rows());
    long lease = get(shard.grant(0, Duration.ofHours(1))).getLease().getLease().getId();
    long token = get(lock.awaitTurn(lease, ByteString.EMPTY)).first().orElseThrow().getCreated();
    assertTrue(token > lastToken, () -> "the fencing token went back to " + token);
    get(shard.revoke(lease));
  }

  /** Reads the queue as {@code WorkQueue} does, and takes the number of the next item. */
  static void assertQueue(CapstanClient client) {
    Range items = Range.newBuilder().setKeys(KeyRanges.prefix(utf8("{mail}queue/"))).build();
    assertEquals(
        List.of(utf8("first"), utf8("second")),
        get(history(client, "{mail}").range(items)).getRange().getRowsList().stream()
            .map(RowRevision::getValue)
            .toList());
    assertEquals(3, client.keyspace("config").increment(bytes("{mail}queue"), 1).value().value());
  }

  static void assertEtcdRevisions(Channel etcd) {
    assertEquals(utf8("blue"), etcdRows(etcd, "color/sky", 2).get(0).getValue());
    KeyValue sky = etcdRows(etcd, "color/sky", 0).get(0);
    assertEquals(utf8("grey"), sky.getValue());
    assertEquals(
        List.of(2L, 3L, 2L),
        List.of(sky.getCreateRevision(), sky.getModRevision(), sky.getVersion()));
  }

  /** Asserts that the lease still has its key and its end, or has expired if that end is past. */
  static void assertEtcdLease(Channel etcd) {
    long id = etcdRows(etcd, "worker/a", 4).get(0).getLease();
    Instant before = Instant.now();
    LeaseTimeToLiveResponse lease =
        LeaseGrpc.newBlockingStub(etcd)
            .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
    if (Instant.now().isAfter(WORKER.end())) {
      assertEquals(List.of(), etcdRows(etcd, "worker/a", 0));
      return;
    }
    assertEquals(List.of(utf8("worker/a")), lease.getKeysList());
    assertEquals(250_000_000, lease.getGrantedTTL());
    Duration shift = Duration.between(WORKER.end(), before.plusSeconds(lease.getTTL())).abs();
    assertTrue(shift.compareTo(Lab.TIMEOUT) < 0, () -> "the lease's end moved by " + shift);
  }

  static void assertCrdts(CapstanClient client) {
    AsyncKeyspace carts = client.keyspaceAsync("carts");
    assertEquals(
        List.of("milkbread"),
        get(new AsyncSiblings(carts).get(bytes("ann"))).values().stream()
            .map(sibling -> text(sibling.bytes()))
            .toList());
    assertEquals(
        Set.of(utf8("a"), utf8("c")), get(new AsyncSets(carts).get(bytes("tags"))).value());
    assertEquals(
        Map.of("city", "Zürich"),
        get(new AsyncMaps(carts).get(bytes("profile"))).value().entrySet().stream()
            .collect(
                Collectors.toMap(
                    field -> field.getKey().toStringUtf8(),
                    field -> text(field.getValue().bytes()))));

    AsyncCounters counters = new AsyncCounters(carts);
    assertEquals(42L, get(counters.get(bytes("hits"))).value());
    get(counters.add(bytes("hits"), 2, bytes("request-1")));
    assertEquals(42L, get(counters.get(bytes("hits"))).value(), "request-1 was counted twice");
  }

  /** Asserts that the keyspace is still one of linearizable registers, and overwrites one. */
  static void assertRegisters(CapstanClient client) {
    assertTrue(get(client.cluster()).keyspace("flags").orElseThrow().getLinearizableRegister());
    Keyspace flags = client.keyspace("flags");
    assertEquals("on", value(flags, "dark"));
    flags.put(bytes("dark"), bytes("off"));
    assertEquals("off", value(flags, "dark"));
  }

  static void assertConflictJournal(CapstanClient client) {
    assertEquals(
        CONFLICTS,
        get(client.conflicts("eventual").list(new byte[0], 0, 0)).conflicts().stream()
            .map(conflict ->
                List.of(
                    conflict.getKey().toStringUtf8(),
                    conflict.getLost().getValue().toStringUtf8(),
                    hex(conflict.getLost().getVersion().toByteArray()),
                    hex(conflict.getLostTo().toByteArray())))
            .toList());
  }

  static void assertUser(CapstanClient client) {
    User shop =
        User.newBuilder()
            .setName("shop")
            .addGrants(Grant.newBuilder().setRole(Role.ROLE_READ).setKeyspace("strong"))
            .addGrants(Grant.newBuilder().setRole(Role.ROLE_WRITE).setKeyspace("orders"))
            .build();
    assertEquals(List.of(shop), get(client.admin().users()));
  }

  private static ShardHistory history(CapstanClient client, String hashTag) {
    return get(client.keyspaceAsync("config").historyOf(bytes(hashTag)));
  }

  private static List<Change> changes(ShardHistory shard, String prefix) {
    ReadChanges all =
        ReadChanges.newBuilder()
            .setKeys(KeyRanges.prefix(utf8(prefix)))
            .setFrom(Position.newBuilder().setRevision(1))
            .build();
    return get(shard.changes(all)).getChangesList();
  }

  /** Reads a key through the etcd API at a revision; 0 is the latest. */
  private static List<KeyValue> etcdRows(Channel etcd, String key, long revision) {
    return KVGrpc.newBlockingStub(etcd)
        .range(RangeRequest.newBuilder().setKey(utf8(key)).setRevision(revision).build())
        .getKvsList();
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
