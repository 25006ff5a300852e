package io.capstan.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.runtime.Poll;
import io.capstan.v1.ChangeShardsRequest;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class EtcdAcrossSplitsTest {
  @Test
  void keysRevisionsAndLeasesSurvive(@TempDir Path directory) throws IOException {
    try (EtcdNode node = new EtcdNode(directory);
        CapstanClient operator =
            CapstanClient.builder()
                .seeds(node.backend.view().get().nodes().get(0).getAddress())
                .deadline(Duration.ofMinutes(1))
                .build()) {
      var kv = KVGrpc.newBlockingStub(node.channel);
      var leases = LeaseGrpc.newBlockingStub(node.channel);
      long lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
      Requests.fill(kv, "k/", 20, 1, lease);
      var change = ChangeShardsRequest.newBuilder();
      // Nearly all slices migrate, including that of the hash tag.
      var split = change.setSplit(ChangeShardsRequest.Split.newBuilder().setAtSlice(1)).build();
      var merge = change.setMerge(ChangeShardsRequest.Merge.newBuilder().setOther(1)).build();
      for (ChangeShardsRequest request : List.of(split, merge)) {
        var before = kv.range(Requests.range("k/").build());
        operator.admin().changeShards(request).toCompletableFuture().join();
        assertTrue(
            Poll.system()
                .until(
                    Duration.ofMinutes(1), () -> node.backend.view().get().migrations().isEmpty()));
        assertEquals(before.getKvsList(), kv.range(Requests.range("k/").build()).getKvsList());
        assertEquals(
            before.getHeader().getRevision() + 1,
            kv.put(Requests.put("hello", 1).build()).getHeader().getRevision());
      }
      var unused = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
      assertEquals(0, kv.range(Requests.range("k/").build()).getCount());
    }
  }
}
