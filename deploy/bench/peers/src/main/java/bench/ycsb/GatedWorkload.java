package bench.ycsb;

import bench.Initializer;
import java.util.Properties;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;
import site.ycsb.Client;
import site.ycsb.DB;
import site.ycsb.Workload;

/**
 * The workload that YCSB's client runs. Its threads wait here until the harness admits an
 * operation, so that one warm client can change its workload, and pause between its intervals.
 * Thread-safe.
 */
public final class GatedWorkload extends Workload {
  /** The instance that YCSB has created, once all of its threads are connected. */
  static final CompletableFuture<GatedWorkload> STARTED = new CompletableFuture<>();

  private record Operation(String workload, CompletableFuture<Boolean> done) {}

  /** The operation that a client thread has admitted for itself. */
  private static final class Slot {
    @Nullable Operation next;
  }

  private final BlockingQueue<Operation> admitted = new LinkedBlockingQueue<>();

  @SuppressWarnings("ThreadLocalUsage") // There is only one instance.
  private final ThreadLocal<Slot> slots = new ThreadLocal<>();

  private CoreWorkloads workloads;
  private CountDownLatch connecting;

  @Initializer
  @Override
  public void init(Properties properties) {
    workloads = new CoreWorkloads(properties);
    connecting =
        new CountDownLatch(Integer.parseInt(properties.getProperty(Client.THREAD_COUNT_PROPERTY)));
  }

  @Override
  public Object initThread(Properties properties, int thread, int threads) {
    Slot slot = new Slot();
    slots.set(slot);
    connecting.countDown();
    if (connecting.getCount() == 0) {
      STARTED.complete(this);
    }
    return slot;
  }

  /**
   * Admits one operation of a workload. An operation that is admitted by the completion of another
   * stays on the same thread, so a closed loop has no more thread switches than plain YCSB.
   */
  CompletableFuture<Boolean> admit(String workload) {
    Operation operation = new Operation(workload, new CompletableFuture<>());
    Slot slot = slots.get();
    if (slot != null && slot.next == null) {
      slot.next = operation;
    } else {
      admitted.add(operation);
    }
    return operation.done();
  }

  @Override
  public boolean doTransaction(DB db, Object threadState) {
    Operation operation = await((Slot) threadState);
    try {
      operation.done().complete(workloads.run(operation.workload(), db));
    } catch (RuntimeException | Error e) {
      operation.done().completeExceptionally(e);
    }
    return true;
  }

  private Operation await(Slot slot) {
    Operation own = slot.next;
    slot.next = null;
    try {
      return own != null ? own : admitted.take();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("YCSB does not interrupt its threads", e);
    }
  }

  @Override
  public boolean doInsert(DB db, Object threadState) {
    return doTransaction(db, threadState);
  }
}
