package io.capstan.etcd;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.MemoryBudget;
import io.capstan.server.transport.budget.HeapCeiling;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The order in which a full budget resumes and aborts responses. */
@Timeout(60)
class MemoryBudgetTest {
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final MemoryBudget budget = new MemoryBudget(8 << 20, Duration.ofSeconds(2), tasks::add);
  private final List<Integer> aborted = new ArrayList<>();

  @Test
  void aResponseWaitsWhileOtherFrontEndsHoldTheHeap() throws Exception {
    var patient = new MemoryBudget(8 << 20, Duration.ofMinutes(1), tasks::add);
    long heap = Runtime.getRuntime().maxMemory();
    try (MemoryAccount account = patient.open(() -> {})) {
      HeapCeiling.add(heap);
      var response =
          account
              .assemble(() -> {
                account.charge(1 << 20);
                return CompletableFuture.completedFuture(true);
              })
              .toCompletableFuture();
      HeapCeiling.add(-heap);
      assertFalse(response.isDone());

      while (!response.isDone()) {
        tasks.take().run();
      }
      assertTrue(response.join());
    }
  }

  @Test
  void aWaiterThatFitsPassesOneThatDoesNot() {
    request(6);
    MemoryAccount sent = request(2);
    request(5);
    request(1);

    sent.close();

    assertEquals(7 << 20, budget.reservedBytes());
  }

  @Test
  void onlyTheLargestStalledResponseIsAbortedAndOnlyForAWaiter() throws Exception {
    request(3);
    MemoryAccount largest = request(5);
    request(1).close();
    tasks.take().run(); // ends the canceled wait
    tasks.take().run(); // finds both responses stalled
    assertTrue(tasks.isEmpty());

    request(4);
    tasks.take().run();
    largest.close();
    tasks.forEach(Runnable::run);

    assertEquals(List.of(5), aborted);
    assertEquals(7 << 20, budget.reservedBytes());
  }

  private MemoryAccount request(int mebibytes) {
    MemoryAccount account = budget.open(() -> aborted.add(mebibytes));
    var unused =
        account.assemble(() -> {
          account.charge((long) mebibytes << 20);
          return completedFuture(true);
        });
    return account;
  }
}
