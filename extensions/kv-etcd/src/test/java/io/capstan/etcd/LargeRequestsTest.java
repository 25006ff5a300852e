package io.capstan.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.capstan.etcd.Requests.delete;
import static io.capstan.etcd.Requests.fill;
import static io.capstan.etcd.Requests.key;
import static io.capstan.etcd.Requests.put;
import static io.capstan.etcd.Requests.range;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.etcd.kv.KvService;
import io.capstan.etcd.store.Stores;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Threads;
import io.capstan.server.coordinator.request.OperationResponse;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.ElectionGrpc;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaderRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Large values, ranges and deletes, and their cost. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LargeRequestsTest {
  private static final int VALUE_MAX = 3 << 19;

  private EtcdNode node;
  private KVGrpc.KVBlockingStub kv;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    node = new EtcdNode(directory);
    kv = KVGrpc.newBlockingStub(node.channel);
    fill(kv, "wide/", 160, 100_000, 0);
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void theLargestValuesAreReturnedAsPreviousRows() {
    fill(kv, "large/", 4, VALUE_MAX, 0);
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addSuccessBuilder().setRequestPut(put("large/new", 1).setPrevKv(true));
    txn.addSuccessBuilder().setRequestRange(range("large/").setKeysOnly(true));
    txn.addSuccessBuilder().setRequestDeleteRange(delete("large/1").setPrevKv(true));
    txn.addSuccessBuilder().setRequestRange(range("large/"));

    TxnResponse done = kv.txn(txn.build());

    assertFalse(done.getResponses(0).getResponsePut().hasPrevKv());
    assertEquals(5, done.getResponses(1).getResponseRange().getKvsCount());
    assertEquals(
        Collections.nCopies(4, VALUE_MAX),
        done.getResponses(2).getResponseDeleteRange().getPrevKvsList().stream()
            .map(row -> row.getValue().size())
            .toList());
    assertEquals(1, done.getResponses(3).getResponseRange().getKvsCount());
  }

  @Test
  void anElectionReportsEachLeaderWithItsValue() throws Exception {
    kv.put(put("election/a", VALUE_MAX).build());
    kv.put(put("election/b", 2).build());
    var name = LeaderRequest.newBuilder().setName(ByteString.copyFromUtf8("election")).build();
    var elections = ElectionGrpc.newBlockingStub(node.channel);
    assertEquals(VALUE_MAX, elections.leader(name).getKv().getValue().size());

    kv.put(put("election/a", 1).build());
    var leaders = elections.observe(name);
    assertEquals(1, leaders.next().getKv().getValue().size());
    kv.deleteRange(
        DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("election/a")).build());
    kv.put(put("election/b", 3).build());
    assertEquals(2, leaders.next().getKv().getValue().size());
    assertEquals(3, leaders.next().getKv().getValue().size());
  }

  @Test
  void largerRequestsGetTheErrorOfEtcd() {
    TxnRequest.Builder two = TxnRequest.newBuilder();
    two.addSuccessBuilder().setRequestPut(put("a", 1 << 20));
    two.addFailureBuilder().setRequestPut(put("b", 1 << 20));
    String expected = "INVALID_ARGUMENT: etcdserver: request is too large";

    assertEquals(
        expected,
        assertThrows(StatusRuntimeException.class, () -> kv.put(put("a", VALUE_MAX + 1).build()))
            .getMessage());
    assertEquals(
        expected,
        assertThrows(StatusRuntimeException.class, () -> kv.txn(two.build())).getMessage());
  }

  @Test
  void aReadOnlyTransactionNeedsNoWrite() throws Exception {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addCompareBuilder().setKey(copyFromUtf8(key("wide/", 0))).setVersion(2);
    txn.addFailureBuilder().setRequestRange(range("wide/").setLimit(1));
    OperationResponse denied =
        OperationResponse.refused(CapstanException.of(Failure.PERMISSION_DENIED, "").error());
    Stores readOnly =
        node.stores(
            64 << 20,
            (caller, header, operation, timeout) ->
                operation.hasHistoryWrite()
                    ? completedFuture(denied)
                    : node.backend.gateway().execute(caller, header, operation, timeout));
    SlowReader<TxnResponse> reader = new SlowReader<>();

    new KvService(readOnly).txn(txn.build(), reader);

    TxnResponse response = reader.next();
    assertFalse(response.getSucceeded());
    assertEquals(160, response.getResponses(0).getResponseRange().getCount());
  }

  @Test
  void pagingAtOneRevisionExaminesEachRowAFewTimes() throws Exception {
    page("pinned/", true);
  }

  @Test
  void pagingThroughChangingRowsExaminesEachRowAFewTimes() throws Exception {
    page("moving/", false);
  }

  private void page(String prefix, boolean pinned) throws Exception {
    int rows = 3_000;
    fill(kv, prefix, rows, 1, 0);
    AtomicLong examined = new AtomicLong();
    KvService service = new KvService(counting(examined));
    RangeRequest.Builder next = range(prefix).setLimit(100);
    for (int left = rows, i = 1; left > 0; left -= pinned ? 100 : 101, i++) {
      RangeResponse page = read(service, next);
      assertEquals(left, page.getCount());
      assertEquals(left > 100, page.getMore());
      next.setKey(KeyRanges.successor(page.getKvs(page.getKvsCount() - 1).getKey()));
      if (pinned && i == 1) {
        next.setRevision(page.getHeader().getRevision());
      }
      kv.deleteRange(delete(key(prefix, rows - i)).build());
      kv.deleteRange(delete(key(prefix, rows - i - 1)).build());
      kv.put(put(key(prefix, rows - i - 1), 1).build());
      kv.put(put(key(prefix, rows - i - 1), 2).build());
    }
    assertTrue(examined.get() < 4L * rows, examined + " rows were examined");
  }

  @Test
  void aRangeBeyondTheBudgetIsCutIfItHasALimitAndOtherwiseRefused() throws Exception {
    Stores stores = node.stores(16 << 20, node.backend.gateway());
    KvService service = new KvService(stores);

    RangeResponse cut = read(service, range("wide/").setLimit(10_000));
    RangeResponse last =
        read(service, range("wide/").setLimit(1).setSortOrder(RangeRequest.SortOrder.DESCEND));
    Status refusal =
        Status.fromThrowable(
            assertThrows(CompletionException.class, () -> read(service, range("wide/"))));

    assertTrue(cut.getMore() && cut.getKvsCount() > 0 && cut.getKvsCount() < 160);
    assertEquals(160, cut.getCount());
    assertEquals(key("wide/", 159), last.getKvs(0).getKey().toStringUtf8());
    assertEquals(Status.Code.RESOURCE_EXHAUSTED, refusal.getCode());
    assertEquals(0, stores.budget().reservedBytes());
  }

  @Test
  void rangesThatFitOnlyOneAtATimeAreAllServed() throws Exception {
    Stores stores = node.stores(28 << 20, node.backend.gateway());
    KvService service = new KvService(stores);
    ExecutorService clients = Threads.fixed("client", 8);
    try {
      Callable<Integer> client = () -> read(service, range("wide/")).getKvsCount();
      for (Future<Integer> rows : clients.invokeAll(Collections.nCopies(8, client))) {
        assertEquals(160, rows.get());
      }
    } finally {
      clients.shutdown();
    }
    assertEquals(0, stores.budget().reservedBytes());
  }

  @Test
  void anUnsentResponseKeepsItsMemory() throws Exception {
    Stores stores = node.stores(28 << 20, node.backend.gateway());
    SlowReader<RangeResponse> reader = new SlowReader<>();
    new KvService(stores).range(range("wide/").build(), reader);

    assertTrue(reader.next().getSerializedSize() <= stores.budget().reservedBytes());
    reader.cancel();
    assertEquals(0, stores.budget().reservedBytes());
  }

  @Test
  void aCanceledRangeReadsNoFurtherPage() {
    SlowReader<RangeResponse> reader = new SlowReader<>();
    AtomicInteger pages = new AtomicInteger();
    Stores stores =
        node.stores(
            64 << 20,
            (caller, header, operation, timeout) -> {
              if (pages.incrementAndGet() == 2) {
                reader.cancel();
              }
              return node.backend.gateway().execute(caller, header, operation, timeout);
            });

    new KvService(stores).range(range("wide/").build(), reader);

    assertThrows(CompletionException.class, reader::next);
    assertEquals(2, pages.get());
    assertEquals(0, stores.budget().reservedBytes());
  }

  @Test
  void aReadOfTheCurrentRowsSurvivesACompactionBetweenItsPages() throws Exception {
    AtomicInteger pages = new AtomicInteger();
    OperationResponse compacted =
        OperationResponse.refused(CapstanException.of(Failure.REVISION_COMPACTED, "").error());
    var service =
        new KvService(
            node.stores(
                64 << 20,
                (caller, header, operation, timeout) ->
                    pages.incrementAndGet() == 2
                        ? completedFuture(compacted)
                        : node.backend.gateway().execute(caller, header, operation, timeout)));
    assertEquals(160, read(service, range("wide/")).getKvsCount());

    pages.set(0);
    SlowReader<TxnResponse> reader = new SlowReader<>();
    service.txn(
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestRange(range("wide/")))
            .build(),
        reader);
    assertEquals(160, reader.next().getResponses(0).getResponseRange().getKvsCount());
  }

  private Stores counting(AtomicLong examined) {
    return node.stores(
        64 << 20,
        (caller, header, operation, timeout) ->
            node.backend
                .gateway()
                .execute(caller, header, operation, timeout)
                .thenApply(response -> {
                  examined.addAndGet(
                      response.outcome().getHistoryRead().getRange().getCount()
                          + response.outcome().getReadChanges().getChangesCount());
                  return response;
                }));
  }

  private static RangeResponse read(KvService service, RangeRequest.Builder request)
      throws InterruptedException {
    SlowReader<RangeResponse> reader = new SlowReader<>();
    service.range(request.build(), reader);
    RangeResponse response = reader.next();
    reader.finish();
    return response;
  }
}
