package bench.ycsb;

import static java.util.Objects.requireNonNull;

import bench.KvAdapter;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import site.ycsb.DB;
import site.ycsb.WorkloadException;
import site.ycsb.workloads.CoreWorkload;

/** YCSB's workloads A to F on one table, with the parameters of its workload files. Thread-safe. */
final class CoreWorkloads {
  private static final class Workload extends CoreWorkload {
    void shareInsertSequence(Workload other) {
      transactioninsertkeysequence = other.transactioninsertkeysequence;
    }
  }

  private final Properties shared;
  private final Map<String, Workload> workloads = new HashMap<>();

  CoreWorkloads(Properties shared) {
    this.shared = shared;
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
    Properties own = new Properties(shared);
    // A workload uses the operation count only to predict how many records it inserts.
    own.setProperty("operationcount", "100000");
    own.setProperty("maxscanlength", "100");
    own.setProperty("requestdistribution", distribution);
    own.setProperty("readproportion", "0");
    own.setProperty("updateproportion", "0");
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

  /** Runs the next operation of a workload such as {@code ycsb-a}, or loads the next record. */
  boolean run(String name, DB db) {
    return name.equals(KvAdapter.YCSB_LOAD)
        ? workload("ycsb-a").doInsert(db, null)
        : workload(name).doTransaction(db, null);
  }
}
