package bench.cassandra;

import bench.Initializer;
import bench.KvAdapter;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.config.DefaultDriverOption;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.datastax.oss.driver.api.core.cql.Row;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * The adapter for Apache Cassandra, with three replicas. The property {@code cl} is the consistency
 * level of reads and writes, {@code QUORUM} by default.
 */
public final class CassandraAdapter implements KvAdapter {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private CqlSession session;
  private PreparedStatement insert;
  private PreparedStatement select;

  @Initializer
  @Override
  public void open(Map<String, String> properties) {
    session = connect(properties.getOrDefault("cl", "QUORUM"));
    session.execute("CREATE TABLE IF NOT EXISTS bench.kv (k blob PRIMARY KEY, v blob)");
    insert = session.prepare("INSERT INTO bench.kv (k, v) VALUES (?, ?)");
    select = session.prepare("SELECT v FROM bench.kv WHERE k = ?");
  }

  /** Connects, and creates the keyspace {@code bench} unless it exists. */
  public static CqlSession connect(String consistency) {
    CqlSession session =
        CqlSession.builder()
            .withConfigLoader(configuration(consistency))
            .withLocalDatacenter("datacenter1")
            .addContactPoints(
                Stream.of("127.0.0.1", "127.0.0.2", "127.0.0.3")
                    .map(host -> new InetSocketAddress(host, 9042))
                    .toList())
            .build();
    session.execute(
        "CREATE KEYSPACE IF NOT EXISTS bench"
            + " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}");
    return session;
  }

  private static DriverConfigLoader configuration(String consistency) {
    return DriverConfigLoader.programmaticBuilder()
        .withString(DefaultDriverOption.REQUEST_CONSISTENCY, consistency)
        .withBoolean(DefaultDriverOption.REQUEST_DEFAULT_IDEMPOTENCE, true)
        .withDuration(DefaultDriverOption.REQUEST_TIMEOUT, TIMEOUT)
        .withDuration(DefaultDriverOption.CONNECTION_INIT_QUERY_TIMEOUT, TIMEOUT)
        .withDuration(DefaultDriverOption.CONTROL_CONNECTION_TIMEOUT, TIMEOUT)
        .withDuration(DefaultDriverOption.METADATA_SCHEMA_REQUEST_TIMEOUT, TIMEOUT)
        .withInt(DefaultDriverOption.CONNECTION_MAX_REQUESTS, 2048)
        .build();
  }

  @Override
  public CompletionStage<?> put(byte[] key, byte[] value) {
    return session.executeAsync(insert.bind(ByteBuffer.wrap(key), ByteBuffer.wrap(value)));
  }

  @Override
  public CompletionStage<?> get(byte[] key) {
    return session
        .executeAsync(select.bind(ByteBuffer.wrap(key)))
        .thenApply(rows -> {
          Row row = rows.one();
          return row == null ? null : row.getByteBuffer(0);
        });
  }

  @Override
  public void close() {
    session.close();
  }
}
