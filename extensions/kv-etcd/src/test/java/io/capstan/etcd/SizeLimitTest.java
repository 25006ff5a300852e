package io.capstan.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.testing.Await;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.TxnRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(300)
class SizeLimitTest {
  @Test
  void aFullKeyspaceGivesTheErrorOfEtcdsQuotaAndRecoversWithoutCompaction(@TempDir Path directory)
      throws IOException {
    try (EtcdNode node = new EtcdNode(directory)) {
      var kv = KVGrpc.newBlockingStub(node.channel);
      var leases = LeaseGrpc.newBlockingStub(node.channel);
      long lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
      Requests.fill(kv, "leased/", 5, 1000, lease);
      Requests.fill(kv, "plain/", 5, 1000, 0);
      MetadataCommand.Builder limit = MetadataCommand.newBuilder();
      limit.getAlterKeyspaceBuilder().setName("etcd").setMaxBytes(2000);
      var unused = Await.result(node.backend.metadata().propose(limit.build()));
      awaitFlag(node, true);

      String expected = "RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded";
      var put = Requests.put("k", 1).build();
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      txn.addSuccessBuilder().setRequestPut(put);
      assertEquals(
          expected, assertThrows(StatusRuntimeException.class, () -> kv.put(put)).getMessage());
      assertEquals(
          expected,
          assertThrows(StatusRuntimeException.class, () -> kv.txn(txn.build())).getMessage());
      assertEquals(5, kv.range(Requests.range("plain/").build()).getCount());

      assertEquals(5, kv.deleteRange(Requests.delete("plain/").build()).getDeleted());
      var revoked = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
      awaitFlag(node, false);
      assertEquals(revoked.getHeader().getRevision() + 1, kv.put(put).getHeader().getRevision());
    }
  }

  private static void awaitFlag(EtcdNode node, boolean over) {
    Await.until(
        "over_limit is " + over,
        () -> node.backend.view().get().keyspace("etcd", 0).getOverLimit() == over);
  }
}
