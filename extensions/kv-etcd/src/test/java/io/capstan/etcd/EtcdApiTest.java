package io.capstan.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.etcd.kv.KvService;
import io.capstan.etcd.lease.LeaseService;
import io.capstan.etcd.lock.LockService;
import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.Stores;
import io.capstan.etcd.watch.WatchService;
import io.capstan.runtime.Threads;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.v1.Operation;
import io.etcd.jetcd.api.CompactionRequest;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveRequest;
import io.etcd.jetcd.api.LeaseKeepAliveResponse;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.PutResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.SnapshotRequest;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchProgressRequest;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.etcd.jetcd.api.lock.LockGrpc;
import io.etcd.jetcd.api.lock.LockRequest;
import io.etcd.jetcd.api.lock.LockResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the etcd API on a node with two shards. */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EtcdApiTest {
  /** The TTL of a lease that must expire, but must survive a stall before its first use. */
  private static final long SHORT_TTL_SECONDS = 7;

  private EtcdNode node;
  private ManagedChannel channel;
  private KVGrpc.KVBlockingStub kv;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    node = new EtcdNode(directory, "--strong-shards=2");
    channel = node.channel;
    kv = KVGrpc.newBlockingStub(channel);
  }

  @AfterAll
  void stop() {

    node.close();
  }

  @Test
  void aMultiPageRangeHonorsItsLimitAndCountsAllKeys() {
    long first = 0;
    for (int batch = 0; batch < 11; batch++) {
      TxnRequest.Builder puts = TxnRequest.newBuilder();
      for (int i = 0; i < 100; i++) {
        puts.addSuccessBuilder().setRequestPut(putOf("many/%04d".formatted(100 * batch + i), "v"));
      }
      long revision = kv.txn(puts.build()).getHeader().getRevision();
      first = first == 0 ? revision : first;
    }
    RangeRequest.Builder all =
        RangeRequest.newBuilder().setKey(copyFromUtf8("many/")).setRangeEnd(copyFromUtf8("many0"));

    assertEquals(1_100, kv.range(all.build()).getKvsCount());
    assertEquals("1100 more [many/0000, many/0001]", summary(kv.range(all.setLimit(2).build())));
    all.setSortOrder(RangeRequest.SortOrder.DESCEND);
    assertEquals("1100 more [many/1099, many/1098]", summary(kv.range(all.build())));
    assertEquals(
        "100 more [many/0099, many/0098]", summary(kv.range(all.setRevision(first).build())));
  }

  @Test
  void aDuplicateKeyIsRefusedEvenInTheBranchNotTaken() {
    TxnRequest.Builder twice = TxnRequest.newBuilder();
    twice.addFailureBuilder().setRequestPut(putOf("twice", "v"));
    twice
        .addFailureBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(copyFromUtf8("twice")));

    StatusRuntimeException refusal =
        assertThrows(StatusRuntimeException.class, () -> kv.txn(twice.build()));

    assertEquals(
        "INVALID_ARGUMENT: etcdserver: duplicate key given in txn request", refusal.getMessage());
  }

  @Test
  @Tag("slow")
  void aWatchSeesThePutAndExpiryOfALeasedKey() throws Exception {
    BlockingClientCall<WatchRequest, WatchResponse> watch = watch("leased", 0);
    assertTrue(watch.read().getCreated());

    kv.put(putOf("leased", "v").setLease(lease(SHORT_TTL_SECONDS)).build());

    assertEquals(Event.EventType.PUT, watch.read().getEvents(0).getType());
    assertEquals(Event.EventType.DELETE, watch.read().getEvents(0).getType());
    watch.cancel("done", null);
  }

  @Test
  void watchersSendNothingWhileTheirClientDoesNotRead() throws Exception {
    int watchers = 20;
    SlowReader<WatchResponse> reader = new SlowReader<>();
    ExecutorService watching = Threads.fixed("watching", 1);
    try {
      var stream =
          new WatchService(node.stores(64 << 20, node.backend.gateway()), watching).watch(reader);
      WatchRequest.Builder create = WatchRequest.newBuilder();
      create.getCreateRequestBuilder().setKey(copyFromUtf8("slow"));
      reader.makeRoom(watchers + 1);
      for (int i = 0; i < watchers; i++) {
        stream.onNext(create.build());
        assertTrue(reader.next().getCreated());
      }

      kv.put(putOf("slow", "v").build());

      for (int i = 0; i < watchers; i++) {
        assertEquals(1, reader.next().getEventsCount());
        reader.makeRoom(1);
      }
      assertEquals(0, reader.sentBeyondRoom());
      stream.onError(new IOException("done"));
    } finally {
      watching.shutdown();
    }
  }

  @Test
  void streamsOfWatchesAndRenewalsOutlastOverload() throws Exception {
    long lease = lease(60);
    SlowReader<WatchResponse> progress = new SlowReader<>();
    SlowReader<LeaseKeepAliveResponse> renewed = new SlowReader<>();
    ExecutorService watching = Threads.fixed("watching", 1);
    // More refusals than both operations absorb before they fail.
    AtomicInteger refusals = new AtomicInteger(82);
    OperationResponse overloaded =
        OperationResponse.refused(CapstanException.of(Failure.OVERLOADED, "").error());
    try {
      Stores stores =
          node.stores(
              64 << 20,
              (caller, header, operation, timeout) ->
                  refusals.getAndDecrement() > 0
                      ? completedFuture(overloaded)
                      : node.backend.gateway().execute(caller, header, operation, timeout));
      long now = kv.put(putOf("overload", "v").build()).getHeader().getRevision();

      new WatchService(stores, watching)
          .watch(progress)
          .onNext(
              WatchRequest.newBuilder()
                  .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                  .build());
      new LeaseService(stores)
          .leaseKeepAlive(renewed)
          .onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());

      assertTrue(progress.next().getHeader().getRevision() >= now);
      assertEquals(60, renewed.next().getTTL());
    } finally {
      watching.shutdown();
    }
  }

  @Test
  @Tag("slow")
  void theNextWaiterGetsTheLockWhenTheHoldersLeaseExpires() {
    LockGrpc.LockBlockingStub locks = LockGrpc.newBlockingStub(channel);
    LockRequest.Builder lock = LockRequest.newBuilder().setName(copyFromUtf8("lock"));
    LockResponse first = locks.lock(lock.setLease(lease(SHORT_TTL_SECONDS)).build());

    LockResponse second = locks.lock(lock.setLease(lease(60)).build());

    RangeRequest.Builder row =
        RangeRequest.newBuilder().setRevision(second.getHeader().getRevision());
    assertEquals(0, kv.range(row.setKey(first.getKey()).build()).getCount());
    assertEquals(1, kv.range(row.setKey(second.getKey()).build()).getCount());
  }

  @Test
  void aLostResponseFailsAPutAsTimedOutButNeitherALockNorARenewal() throws Exception {
    long lease = lease(60);
    Set<Operation> seen = ConcurrentHashMap.newKeySet();
    OperationResponse lost =
        OperationResponse.refused(CapstanException.of(Failure.OUTCOME_UNKNOWN, "").error());
    Stores stores =
        node.stores(
            64 << 20,
            (caller, header, operation, timeout) ->
                node.backend
                    .gateway()
                    .execute(caller, header, operation, timeout)
                    .thenApply(response ->
                        operation.hasHistoryWrite() && seen.add(operation) ? lost : response));
    SlowReader<PutResponse> put = new SlowReader<>();
    SlowReader<LockResponse> locked = new SlowReader<>();
    SlowReader<LeaseKeepAliveResponse> renewed = new SlowReader<>();

    new KvService(stores).put(putOf("lost", "v").build(), put);
    new LockService(stores)
        .lock(
            LockRequest.newBuilder().setName(copyFromUtf8("lost")).setLease(lease).build(), locked);
    new LeaseService(stores)
        .leaseKeepAlive(renewed)
        .onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());

    assertEquals(
        EtcdError.TIMED_OUT.status(),
        Status.fromThrowable(assertThrows(CompletionException.class, put::next)));
    assertEquals("lost/" + Long.toHexString(lease), locked.next().getKey().toStringUtf8());
    assertEquals(60, renewed.next().getTTL());
  }

  @Test
  void aWatchFromACompactedRevisionGetsTheCompactRevision() throws Exception {
    kv.put(putOf("old", "1").build());
    long revision = kv.put(putOf("old", "2").build()).getHeader().getRevision();
    kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());

    BlockingClientCall<WatchRequest, WatchResponse> watch = watch("old", revision - 1);

    assertFalse(watch.read().getCanceled());
    WatchResponse end = watch.read();
    assertTrue(end.getCanceled());
    assertEquals(revision, end.getCompactRevision());
    watch.cancel("done", null);
  }

  @Test
  void aRequestForProgressIsAnsweredWithTheLatestRevision() throws Exception {
    BlockingClientCall<WatchRequest, WatchResponse> watch = watch("quiet", 0);
    assertTrue(watch.read().getCreated());
    long revision = kv.put(putOf("busy", "v").build()).getHeader().getRevision();

    assertTrue(
        watch.write(
            WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build()));

    WatchResponse progress = watch.read();
    assertEquals(0, progress.getEventsCount());
    assertTrue(progress.getHeader().getRevision() >= revision);
    watch.cancel("done", null);
  }

  @Test
  void aSnapshotOmitsLeasedKeysAndHasASizeThatEtcdctlAccepts() {
    kv.put(putOf("snap", "kept").build());
    kv.put(putOf("snap-leased", "left").setLease(lease(60)).build());
    StringBuilder file = new StringBuilder();

    MaintenanceGrpc.newBlockingStub(channel)
        .snapshot(SnapshotRequest.getDefaultInstance())
        .forEachRemaining(part -> file.append(part.getBlob().toStringUtf8()));

    assertTrue(
        file.indexOf("{\"key_base64\":\"e2V0Y2R9c25hcA==\",\"value_base64\":\"a2VwdA==\"}\n") >= 0);
    assertEquals(-1, file.indexOf("bGVmdA=="));
    assertEquals(32, file.length() % 512);
  }

  private BlockingClientCall<WatchRequest, WatchResponse> watch(String key, long from)
      throws Exception {
    BlockingClientCall<WatchRequest, WatchResponse> watch =
        WatchGrpc.newBlockingV2Stub(channel).watch();
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key)).setStartRevision(from);
    assertTrue(watch.write(WatchRequest.newBuilder().setCreateRequest(create).build()));
    return watch;
  }

  private long lease(long seconds) {
    return LeaseGrpc.newBlockingStub(channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(seconds).build())
        .getID();
  }

  private static PutRequest.Builder putOf(String key, String value) {
    return PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(value));
  }

  private static String summary(RangeResponse range) {
    return range.getCount()
        + (range.getMore() ? " more " : " ")
        + range.getKvsList().stream().map(row -> row.getKey().toStringUtf8()).toList();
  }
}
