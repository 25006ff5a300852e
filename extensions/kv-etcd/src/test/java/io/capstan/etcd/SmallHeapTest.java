package io.capstan.etcd;

import static io.capstan.etcd.Requests.delete;
import static io.capstan.etcd.Requests.fill;
import static io.capstan.etcd.Requests.key;
import static io.capstan.etcd.Requests.put;
import static io.capstan.etcd.Requests.range;
import static io.capstan.etcd.Requests.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.etcd.extreme.SmallNode;
import io.capstan.runtime.Threads;
import io.etcd.jetcd.api.DeleteRangeResponse;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Large requests against a node process that has a 256 MB heap and exits if it runs out. */
@Tag("slow")
@Tag("extreme")
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SmallHeapTest {
  private SmallNode node;
  private ManagedChannel channel;
  private KVGrpc.KVBlockingStub kv;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    node = new SmallNode(directory);
    node.awaitReady();
    channel =
        Grpc.newChannelBuilder("127.0.0.1:" + node.etcdPort, InsecureChannelCredentials.create())
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    kv = KVGrpc.newBlockingStub(channel).withWaitForReady();
    fill(kv, "wide/", 500, 100 << 10, 0);
    fill(kv, "huge/", 50, 1 << 20, 0); // G1 gives each of these values 2 MiB
  }

  @AfterEach
  void theNodeStillServes() {
    assertTrue(node.isAlive());
    assertTrue(kv.put(put("alive", 1).build()).getHeader().getRevision() > 1);
  }

  @AfterAll
  void stop() {
    node.close();
    channel.shutdownNow();
  }

  @Test
  void twentyConcurrentRangesOf50MegabytesAreServedOrRefused() throws Exception {
    assertTrue(served(20, range("wide/"), 500) > 0);
    assertTrue(served(20, range("huge/"), 50) > 0);
  }

  @Test
  void manyConcurrentGetsOfALargeValueAreServedOrRefused() throws Exception {
    assertTrue(served(500, range(key("huge/", 0)).clearRangeEnd(), 1) > 0);
  }

  @Test
  void aClientThatDoesNotReadLosesItsMemoryToOthers() throws Exception {
    var stalled = channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
    CountDownLatch assembled = new CountDownLatch(1);

    stalled.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata headers) {
            assembled.countDown();
          }
        },
        new Metadata());
    stalled.sendMessage(range("wide/").build());
    stalled.halfClose();
    assembled.await();

    assertEquals(1, served(1, range("wide/"), 500));
  }

  @Test
  void aDeleteOf200000KeysIsOneRevision() throws Exception {
    int rows = 200_000;
    fill(kv, "many/", rows, 10, 0);
    var events = WatchGrpc.newBlockingV2Stub(channel).watch();
    assertTrue(events.write(watch("many/", create -> {})));
    long before = events.read().getHeader().getRevision();

    DeleteRangeResponse done = kv.deleteRange(delete("many/").setPrevKv(true).build());

    assertEquals(before + 1, done.getHeader().getRevision());
    assertEquals(rows, done.getDeleted());
    assertEquals(rows, done.getPrevKvsCount());
    assertEquals(rows, events.read().getEventsCount());
    assertEquals(0, kv.range(range("many/").build()).getCount());
    assertEquals(rows, kv.range(range("many/").setRevision(before).setLimit(1).build()).getCount());
    events.cancel("done", null);
  }

  @Test
  void revokingALeaseOf12000KeysIsOneRevision() {
    var leases = LeaseGrpc.newBlockingStub(channel);
    long lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
    fill(kv, "leased/", 12_000, 10, lease);

    long revision =
        leases
            .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build())
            .getHeader()
            .getRevision();

    assertEquals(12_000, kv.range(range("leased/").setRevision(revision - 1).build()).getCount());
    assertEquals(0, kv.range(range("leased/").setRevision(revision).build()).getCount());
  }

  /** Returns how many concurrent calls were served. All others must be clearly refused. */
  private int served(int calls, RangeRequest.Builder range, int rows) throws Exception {
    RangeRequest request = range.build();
    ExecutorService clients = Threads.fixed("client", calls);
    Callable<Integer> client = () -> kv.range(request).getKvsCount();
    int served = 0;
    for (Future<Integer> call : clients.invokeAll(Collections.nCopies(calls, client))) {
      try {
        assertEquals(rows, call.get());
        served++;
      } catch (ExecutionException refused) {
        assertEquals(
            "etcdserver: too many requests", Status.fromThrowable(refused).getDescription());
      }
    }
    clients.shutdown();
    System.out.printf("%d of %d ranges of %d rows were served%n", served, calls, rows);
    return served;
  }
}
