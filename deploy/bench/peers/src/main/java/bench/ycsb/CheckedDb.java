package bench.ycsb;

import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.Vector;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.DBException;
import site.ycsb.Status;
import site.ycsb.StringByteIterator;

/** A YCSB binding that throws on failure, because YCSB's workloads ignore the returned status. */
final class CheckedDb extends DB {
  private static final int INSERT_ATTEMPTS = 4;

  private final DB binding;

  private CheckedDb(DB binding) {
    this.binding = binding;
  }

  static CheckedDb open(Properties properties) {
    try {
      DB binding =
          Class.forName(properties.getProperty("db"))
              .asSubclass(DB.class)
              .getConstructor()
              .newInstance();
      binding.setProperties(properties);
      binding.init();
      return new CheckedDb(binding);
    } catch (ReflectiveOperationException | DBException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public Status read(
      String table, String key, Set<String> fields, Map<String, ByteIterator> result) {
    return check(binding.read(table, key, fields, result));
  }

  @Override
  @SuppressWarnings({"JdkObsolete", "NonApiType"}) // required by the YCSB API
  public Status scan(
      String table,
      String start,
      int count,
      Set<String> fields,
      Vector<HashMap<String, ByteIterator>> result) {
    return check(binding.scan(table, start, count, fields, result));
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
  public void cleanup() {
    try {
      binding.cleanup();
    } catch (DBException e) {
      throw new IllegalStateException(e);
    }
  }
}
