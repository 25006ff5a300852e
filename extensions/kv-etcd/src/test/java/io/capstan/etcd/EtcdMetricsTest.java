package io.capstan.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Poll;
import io.etcd.jetcd.api.CompactionRequest;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveRequest;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The metrics of the etcd API, watches and leases, as a node's admin port reports them. */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EtcdMetricsTest {
  private EtcdNode server;
  private ManagedChannel channel;
  private KVGrpc.KVBlockingStub kv;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    server = new EtcdNode(directory);
    channel = server.channel;
    kv = KVGrpc.newBlockingStub(channel);
  }

  @AfterAll
  void stop() {
    server.close();
  }

  @Test
  void callsAreCountedByMethodAndCode() throws IOException {
    RangeRequest.Builder range = RangeRequest.newBuilder().setKey(copyFromUtf8("absent"));
    kv.range(range.build());
    assertThrows(
        StatusRuntimeException.class, () -> kv.range(range.setRevision(Long.MAX_VALUE).build()));

    assertEquals(1, metric("etcd_calls_total{code=\"OK\",method=\"Range\"}"));
    assertEquals(1, metric("etcd_calls_total{code=\"OUT_OF_RANGE\",method=\"Range\"}"));
    assertEquals(2, metric("etcd_call_duration_seconds_count{method=\"Range\"}"));
  }

  @Test
  void watchersAreCountedUntilTheirStreamEnds() throws Exception {
    PutRequest put = PutRequest.newBuilder().setKey(copyFromUtf8("watched")).build();
    var watch = WatchGrpc.newBlockingV2Stub(channel).watch();
    WatchRequest.Builder create = WatchRequest.newBuilder();
    create.getCreateRequestBuilder().setKey(put.getKey());
    assertTrue(watch.write(create.build()) && watch.read().getCreated());
    long revision = kv.put(put).getHeader().getRevision();
    assertEquals(1, watch.read().getEventsCount());
    await("watch_sent_changes_total", 1);

    kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    create.getCreateRequestBuilder().setStartRevision(1);
    assertTrue(watch.write(create.build()) && watch.read().getCreated());
    assertTrue(watch.read().getCanceled());
    await("watch_compacted_requests_total", 1);
    assertEquals(1, metric("etcd_open_watchers"));
    await("etcd_open_calls", 1);

    watch.cancel("done", null);
    await("etcd_open_watchers", 0);
    await("etcd_open_calls", 0);
  }

  @Test
  void everyEventOfALeaseIsCounted() throws Exception {
    var leases = LeaseGrpc.newBlockingStub(channel);
    leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(1).build());
    long id = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
    var renewals = LeaseGrpc.newBlockingV2Stub(channel).leaseKeepAlive();
    var renewal = LeaseKeepAliveRequest.newBuilder().setID(id).build();
    assertTrue(renewals.write(renewal) && renewals.read().getTTL() > 0);
    leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());
    assertTrue(renewals.write(renewal) && renewals.read().getTTL() <= 0);
    renewals.cancel("done", null);

    await("lease_expirations_total", 1);
    assertEquals(2, metric("lease_grants_total"));
    assertEquals(1, metric("lease_renewals_total"));
    assertEquals(1, metric("lease_revocations_total"));
    assertEquals(1, metric("lease_late_renewals_total"));
  }

  /** Polls until the series has the value, or the test times out. */
  private void await(String series, double expected) throws IOException {
    for (double found = metric(series); found != expected; found = metric(series)) {
      assertTrue(Poll.system().pause(), series + " is " + found);
    }
  }

  private double metric(String series) throws IOException {
    String prefix = "capstan_" + series + " ";
    try (InputStream page =
        URI.create("http://127.0.0.1:" + server.adminPort + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(prefix))
          .mapToDouble(line -> Double.parseDouble(line.substring(prefix.length())))
          .findFirst()
          .orElseThrow(() -> new AssertionError("no series " + prefix));
    }
  }
}
