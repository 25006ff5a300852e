package bench.ycsb;

import static java.util.Objects.requireNonNull;

import bench.KvAdapter;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import site.ycsb.WorkloadException;
import site.ycsb.measurements.Measurements;
import site.ycsb.workloads.CoreWorkload;

/**
 * A driver of YCSB's core workloads A to F. YCSB generates each operation and calls the binding,
 * while the harness supplies the threads and measures.
 *
 * <p>Properties are YCSB's own, such as {@code db}, {@code table} and {@code recordcount}.
 */
public final class YcsbAdapter implements KvAdapter {
  private static final class Workload extends CoreWorkload {
    void shareInsertSequence(Workload other) {
      transactioninsertkeysequence = other.transactioninsertkeysequence;
    }
  }

  private final Properties properties = new Properties();
  private final Map<String, Workload> workloads = new HashMap<>();
  private final Queue<CheckedDb> idle = new ConcurrentLinkedQueue<>();

  @Override
  public void open(Map<String, String> given) {
    // YCSB uses the operation count only to predict how many records workload E inserts.
    properties.putAll(
        Map.of(
            "operationcount",
            "100000",
            "maxscanlength",
            "100",
            "readproportion",
            "0",
            "updateproportion",
            "0"));
    properties.putAll(given);
    Measurements.setProperties(properties);
    define("a", "zipfian", Map.of("read", 0.5, "update", 0.5));
    define("b", "zipfian", Map.of("read", 0.95, "update", 0.05));
    define("c", "zipfian", Map.of("read", 1.0));
    define("d", "latest", Map.of("read", 0.95, "insert", 0.05));
    define("e", "zipfian", Map.of("scan", 0.95, "insert", 0.05));
    define("f", "zipfian", Map.of("read", 0.5, "readmodifywrite", 0.5));
    // Otherwise, the inserts of one workload would overwrite those of the other.
    workload("ycsb-e").shareInsertSequence(workload("ycsb-d"));
  }

  private void define(String letter, String distribution, Map<String, Double> proportions) {
    Properties own = new Properties(properties);
    own.setProperty("requestdistribution", distribution);
    proportions.forEach((name, share) -> own.setProperty(name + "proportion", share.toString()));
    Workload workload = new Workload();
    try {
      workload.init(own);
    } catch (WorkloadException e) {
      throw new IllegalArgumentException(e);
    }
    workloads.put("ycsb-" + letter, workload);
  }

  private Workload workload(String name) {
    return requireNonNull(workloads.get(name), name);
  }

  @Override
  public CompletionStage<?> ycsb(String name) {
    CheckedDb pooled = idle.poll();
    CheckedDb db = pooled == null ? CheckedDb.open(properties) : pooled;
    try {
      return CompletableFuture.completedFuture(
          name.equals(YCSB_LOAD)
              ? workload("ycsb-a").doInsert(db, null)
              : workload(name).doTransaction(db, null));
    } finally {
      idle.add(db);
    }
  }

  @Override
  public boolean blocks() {
    return true;
  }

  @Override
  public CompletionStage<?> put(byte[] key, byte[] value) {
    throw new UnsupportedOperationException("YCSB chooses its own keys");
  }

  @Override
  public CompletionStage<?> get(byte[] key) {
    throw new UnsupportedOperationException("YCSB chooses its own keys");
  }

  @Override
  public void close() {
    idle.forEach(CheckedDb::cleanup);
  }
}
