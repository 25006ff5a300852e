package bench;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * A client of the store under test.
 *
 * <p>An implementation needs a public constructor without parameters, and must be thread-safe once
 * {@link #open} has returned. External harnesses load the adapters through an interface with the
 * same name and abstract methods, so neither may change.
 */
public interface KvAdapter extends AutoCloseable {
  /** The name under which {@link #ycsb} inserts the next initial record. */
  String YCSB_LOAD = "load";

  /** Connects to the store, using the {@code --prop} pairs from the command line. */
  void open(Map<String, String> properties);

  /** Writes a value. The stage completes when the store has acknowledged the write. */
  CompletionStage<?> put(byte[] key, byte[] value);

  /** Writes a value that expires. */
  default CompletionStage<?> put(byte[] key, byte[] value, Duration ttl) {
    throw new UnsupportedOperationException("this adapter has no TTLs");
  }

  default CompletionStage<?> delete(byte[] key) {
    throw new UnsupportedOperationException("this adapter has no deletes");
  }

  /**
   * Reads up to {@code rows} rows with a prefix. The stage completes with null if there is none.
   */
  default CompletionStage<?> scan(byte[] prefix, byte[] start, int rows) {
    throw new UnsupportedOperationException("this adapter has no scans");
  }

  /** Reads a value. The stage completes with null if the key is absent. */
  CompletionStage<?> get(byte[] key);

  /** Runs the next operation of a YCSB workload such as {@code ycsb-a}, or the next transfer. */
  default CompletionStage<?> ycsb(String workload) {
    throw new UnsupportedOperationException("this adapter has no YCSB binding");
  }

  /**
   * Checks the store's rows after a case or an interval, when no operation is in flight.
   *
   * @throws IllegalStateException if they are wrong
   */
  default void check() {}

  /** Returns true if each call completes its operation before it returns. */
  default boolean blocks() {
    return false;
  }

  @Override
  void close();
}
