package io.capstan.etcd.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.HistoryOperations;
import io.capstan.error.Failure;
import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.MemoryBudget;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.RowRevision;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class QueueHistoryTest {
  @Test
  void concurrentListsShareTheBudget() {
    var budget = new MemoryBudget(16 << 20, Duration.ZERO, Runnable::run);
    var lastPage = new CompletableFuture<HistoryResult>();
    var pages =
        (HistoryOperations)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {HistoryOperations.class},
                (proxy, method, arguments) -> lastPage);
    var first =
        RangeResult.newBuilder()
            .addAllRows(Collections.nCopies(1000, RowRevision.getDefaultInstance()))
            .setNext(Range.getDefaultInstance())
            .build();

    var lists =
        Stream.generate(() -> new QueueHistory(pages, budget).allRows(first).toCompletableFuture())
            .limit(200)
            .toList();
    lastPage.complete(HistoryResult.getDefaultInstance());

    assertEquals(1000, lists.get(0).join().size());
    assertTrue(
        lists.get(199).handle((rows, failure) -> Calls.is(failure, Failure.OVERLOADED)).join());
    assertEquals(0, budget.reservedBytes());
  }
}
