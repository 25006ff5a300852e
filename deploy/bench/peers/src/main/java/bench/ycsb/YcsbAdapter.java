package bench.ycsb;

import bench.Initializer;
import bench.KvAdapter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import site.ycsb.Client;

/**
 * The adapter that runs YCSB's own client in this process. The client supplies the threads and the
 * operations. The harness admits each operation through a {@link GatedWorkload}, and times it.
 *
 * <p>Properties are {@code binding}, the class of the store's binding, and YCSB's own, such as
 * {@code threadcount}, {@code table} and {@code recordcount}. A process can open only one adapter.
 */
public final class YcsbAdapter implements KvAdapter {
  private GatedWorkload gate;

  @Initializer
  @Override
  public void open(Map<String, String> properties) {
    List<String> arguments = new ArrayList<>(List.of("-t", "-db", CheckedDb.class.getName()));
    arguments.addAll(List.of("-p", "workload=" + GatedWorkload.class.getName()));
    // YCSB starts at most one thread per operation, so the count cannot be 0 for "unlimited".
    arguments.addAll(List.of("-p", "operationcount=" + Integer.MAX_VALUE));
    properties.forEach((name, value) -> arguments.addAll(List.of("-p", name + "=" + value)));
    Thread client = new Thread(() -> Client.main(arguments.toArray(String[]::new)), "ycsb");
    client.setUncaughtExceptionHandler(
        (thread, failure) -> GatedWorkload.STARTED.completeExceptionally(failure));
    client.start();
    gate = GatedWorkload.STARTED.join();
  }

  @Override
  public CompletionStage<?> ycsb(String workload) {
    return gate.admit(workload);
  }

  @Override
  public CompletionStage<?> put(byte[] key, byte[] value) {
    throw new UnsupportedOperationException("YCSB chooses its own keys");
  }

  @Override
  public CompletionStage<?> get(byte[] key) {
    throw new UnsupportedOperationException("YCSB chooses its own keys");
  }

  /** Leaves the client waiting. If it ended, it would exit with 0 whatever the harness has seen. */
  @Override
  public void close() {}
}
