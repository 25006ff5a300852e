package bench.ycsb;

import bench.Initializer;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.Vector;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.DBException;
import site.ycsb.Status;
import site.ycsb.StringByteIterator;

/**
 * A wrapper of the YCSB binding that the property {@code binding} names. It throws if an operation
 * fails or finds nothing, because YCSB's workloads ignore the outcome.
 */
public final class CheckedDb extends DB {
  private static final int INSERT_ATTEMPTS = 4;

  private DB binding;

  /** Exits with 1 on failure, because YCSB would drop the thread, and later exit with 0. */
  @Initializer
  @Override
  @SuppressWarnings("SystemExitOutsideMain")
  public void init() {
    try {
      binding =
          Class.forName(getProperties().getProperty("binding"))
              .asSubclass(DB.class)
              .getConstructor()
              .newInstance();
      binding.setProperties(getProperties());
      binding.init();
    } catch (ReflectiveOperationException | DBException | RuntimeException | LinkageError e) {
      System.err.println("cannot open the YCSB binding: " + e);
      System.exit(1);
      throw new IllegalStateException(e);
    }
  }

  @Override
  public Status read(
      String table, String key, Set<String> fields, Map<String, ByteIterator> result) {
    Status status = binding.read(table, key, fields, result);
    return check(status.isOk() && result.isEmpty() ? Status.NOT_FOUND : status);
  }

  @Override
  @SuppressWarnings({"JdkObsolete", "NonApiType"}) // required by the YCSB API
  public Status scan(
      String table,
      String start,
      int count,
      Set<String> fields,
      Vector<HashMap<String, ByteIterator>> result) {
    // Every scan starts at an existing record.
    Status status = binding.scan(table, start, count, fields, result);
    return check(status.isOk() && result.isEmpty() ? Status.NOT_FOUND : status);
  }

  @Override
  public Status update(String table, String key, Map<String, ByteIterator> values) {
    return check(binding.update(table, key, values));
  }

  /**
   * Retries, because a missing record would fail every later read. YCSB's own retry would store
   * empty fields, since the first attempt consumes the values.
   */
  @Override
  public Status insert(String table, String key, Map<String, ByteIterator> values) {
    Map<String, String> fields = StringByteIterator.getStringMap(values);
    for (int attempt = 1; ; attempt++) {
      Status status = binding.insert(table, key, StringByteIterator.getByteIteratorMap(fields));
      if (status.isOk() || attempt == INSERT_ATTEMPTS) {
        return check(status);
      }
      System.out.println("    retrying an insert after " + status.getName());
    }
  }

  @Override
  public Status delete(String table, String key) {
    return check(binding.delete(table, key));
  }

  private static Status check(Status status) {
    if (!status.isOk()) {
      throw new IllegalStateException(status.getName());
    }
    return status;
  }

  @Override
  public void cleanup() throws DBException {
    binding.cleanup();
  }
}
