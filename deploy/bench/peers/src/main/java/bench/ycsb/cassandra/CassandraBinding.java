package bench.ycsb.cassandra;

import static java.util.stream.Collectors.joining;

import bench.Initializer;
import bench.cassandra.CassandraAdapter;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.datastax.oss.driver.api.core.cql.ResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.protocol.internal.util.Bytes;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.Status;

/**
 * The YCSB binding for Apache Cassandra. A record is a partition with a column per field, and every
 * operation is one prepared statement at the level {@code QUORUM}. A failure throws.
 */
public final class CassandraBinding extends DB {
  private static final List<String> FIELDS =
      IntStream.range(0, 10).mapToObj(number -> "field" + number).toList();

  /** The tables by name, which all threads share until the process exits. */
  private static final Map<String, Table> TABLES = new ConcurrentHashMap<>();

  private record Table(
      CqlSession session,
      PreparedStatement read,
      PreparedStatement scan,
      PreparedStatement insert,
      PreparedStatement update,
      PreparedStatement delete) {
    static Table create(String name) {
      CqlSession session = CassandraAdapter.connect("QUORUM");
      String table = "bench." + name;
      String select = "SELECT " + each("%s") + " FROM " + table;
      session.execute(
          "CREATE TABLE IF NOT EXISTS %s (k text PRIMARY KEY, %s)"
              .formatted(table, each("%s blob")));
      return new Table(
          session,
          session.prepare(select + " WHERE k = ?"),
          session.prepare(select + " WHERE token(k) >= token(?) LIMIT ?"),
          session.prepare(
              "INSERT INTO %s (k, %s) VALUES (?, %s)".formatted(table, each("%s"), each("?"))),
          session.prepare("UPDATE %s SET %s WHERE k = ?".formatted(table, each("%s = ?"))),
          session.prepare("DELETE FROM " + table + " WHERE k = ?"));
    }

    private static String each(String pattern) {
      return FIELDS.stream().map(field -> pattern.replace("%s", field)).collect(joining(", "));
    }
  }

  private Table records;

  @Initializer
  @Override
  public void init() {
    records =
        TABLES.computeIfAbsent(getProperties().getProperty("table", "usertable"), Table::create);
  }

  @Override
  public Status read(
      String table, String key, @Nullable Set<String> fields, Map<String, ByteIterator> result) {
    Row found = records.session().execute(records.read().bind(key)).one();
    if (found == null) {
      return Status.NOT_FOUND;
    }
    result.putAll(decode(found, fields));
    return Status.OK;
  }

  /** Scans in the order of the keys' hashes, because Cassandra does not store keys in order. */
  @Override
  @SuppressWarnings({"JdkObsolete", "NonApiType"}) // required by the YCSB API
  public Status scan(
      String table,
      String start,
      int count,
      @Nullable Set<String> fields,
      Vector<HashMap<String, ByteIterator>> result) {
    ResultSet found = records.session().execute(records.scan().bind(start, count));
    found.forEach(row -> result.add(decode(row, fields)));
    return Status.OK;
  }

  @Override
  public Status update(String table, String key, Map<String, ByteIterator> values) {
    return write(records.update(), key, values);
  }

  @Override
  public Status insert(String table, String key, Map<String, ByteIterator> values) {
    return write(records.insert(), key, values);
  }

  /** Writes the given fields. Cassandra skips the others, whose parameters stay unset. */
  private Status write(PreparedStatement statement, String key, Map<String, ByteIterator> values) {
    var bound = statement.boundStatementBuilder().setString("k", key);
    for (Map.Entry<String, ByteIterator> field : values.entrySet()) {
      bound = bound.setBytesUnsafe(field.getKey(), ByteBuffer.wrap(field.getValue().toArray()));
    }
    records.session().execute(bound.build());
    return Status.OK;
  }

  @Override
  public Status delete(String table, String key) {
    records.session().execute(records.delete().bind(key));
    return Status.OK;
  }

  @SuppressWarnings("NonApiType") // required by the YCSB API
  private static HashMap<String, ByteIterator> decode(Row row, @Nullable Set<String> wanted) {
    HashMap<String, ByteIterator> values = new HashMap<>();
    for (int i = 0; i < FIELDS.size(); i++) {
      ByteBuffer value = row.getBytesUnsafe(i);
      if (value != null && (wanted == null || wanted.contains(FIELDS.get(i)))) {
        values.put(FIELDS.get(i), new ByteArrayByteIterator(Bytes.getArray(value)));
      }
    }
    return values;
  }
}
