package io.capstan.ycsb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.Expected;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.ScanRange;
import io.capstan.client.Value;
import io.capstan.error.CapstanException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.DBException;
import site.ycsb.Status;

/**
 * The YCSB binding for Capstan. A YCSB table maps to an existing keyspace, and a record to one row.
 * The binding's properties are described in docs/operations/measuring.md.
 *
 * <p>Thread safety: YCSB creates one instance per thread. All instances share one client.
 */
public final class CapstanDb extends DB {
  private static final Object LOCK = new Object();
  private static final Set<String> REPORTED = ConcurrentHashMap.newKeySet();

  // Guarded by LOCK.
  private static @Nullable CapstanClient shared;
  private static int users;

  private final Map<String, Keyspace> tables = new HashMap<>();
  private final Map<String, Boolean> eventual = new HashMap<>();
  private @Nullable CapstanClient client;
  private RequestOptions options = RequestOptions.DEFAULT;

  public CapstanDb() {}

  @Override
  public void init() throws DBException {
    try {
      options =
          RequestOptions.DEFAULT
              .withLevel(level(getProperties().getProperty("capstan.level", "strong")))
              .withQuorum(quorum(getProperties().getProperty("capstan.quorum")));
      client =
          share(
              getProperties().getProperty("capstan.seeds", "127.0.0.1:7400"),
              getProperties().getProperty("capstan.region", ""));
    } catch (IllegalArgumentException | CapstanException e) {
      throw new DBException(e);
    }
  }

  private static Level level(String name) {
    return switch (name) {
      case "strong" -> Level.STRONG;
      case "session" -> Level.SESSION;
      case "eventual" -> Level.EVENTUAL;
      default ->
          throw new IllegalArgumentException(
              "capstan.level must be strong, session or eventual, not " + name);
    };
  }

  private static Quorum quorum(@Nullable String name) {
    if (name == null) {
      return RequestOptions.DEFAULT.quorum();
    }
    if (!List.of("one", "majority", "all", "local-majority", "each-majority").contains(name)) {
      throw new IllegalArgumentException(
          "capstan.quorum must be one, majority, all, local-majority or each-majority, not "
              + name);
    }
    return Quorum.valueOf(name.replace('-', '_').toUpperCase(Locale.ROOT));
  }

  private static CapstanClient share(String seeds, String region) {
    synchronized (LOCK) {
      if (shared == null) {
        var builder = CapstanClient.builder().seeds(seeds.split(",", -1));
        shared = (region.isEmpty() ? builder : builder.region(region)).build();
      }
      users++;
      return shared;
    }
  }

  @Override
  public void cleanup() {
    if (client != null) {
      client = null;
      release();
    }
  }

  private static void release() {
    synchronized (LOCK) {
      if (--users == 0 && shared != null) {
        shared.close();
        shared = null;
      }
    }
  }

  @Override
  public Status read(
      String table, String key, @Nullable Set<String> fields, Map<String, ByteIterator> result) {
    return in(
        table,
        rows -> {
          Optional<Value> row = rows.get(key.getBytes(UTF_8)).value();
          row.ifPresent(found -> result.putAll(select(found.bytes(), fields)));
          return row.isPresent() ? Status.OK : Status.NOT_FOUND;
        });
  }

  @Override
  @SuppressWarnings({"JdkObsolete", "NonApiType"}) // required by the YCSB API
  public Status scan(
      String table,
      String start,
      int count,
      @Nullable Set<String> fields,
      Vector<HashMap<String, ByteIterator>> result) {
    return in(
        table,
        rows -> {
          Iterator<Row> found = rows.scan(ScanRange.all().from(start.getBytes(UTF_8)).limit(count));
          found.forEachRemaining(row -> result.add(new HashMap<>(select(row.value(), fields))));
          return Status.OK;
        });
  }

  /** Updates fields with a read-modify-write, which is atomic except in an EVENTUAL keyspace. */
  @Override
  public Status update(String table, String key, Map<String, ByteIterator> values) {
    if (Boolean.parseBoolean(getProperties().getProperty("writeallfields"))) {
      return insert(table, key, values);
    }
    Map<String, byte[]> changes = bytes(values);
    return in(table, rows -> update(rows, key.getBytes(UTF_8), changes));
  }

  private Status update(Keyspace rows, byte[] key, Map<String, byte[]> changes) {
    while (true) {
      Optional<Value> row = rows.get(key).value();
      if (row.isEmpty()) {
        return Status.NOT_FOUND;
      }
      Map<String, byte[]> fields = Fields.decode(row.get().bytes());
      fields.putAll(changes);
      byte[] value = Fields.encode(fields);
      if (eventual.computeIfAbsent(rows.name(), this::isEventual)) {
        var unused = rows.put(key, value);
        return Status.OK;
      }
      if (rows.compareAndSet(key, Expected.version(row.get().version()), value).value().applied()) {
        return Status.OK;
      }
    }
  }

  @Override
  public Status insert(String table, String key, Map<String, ByteIterator> values) {
    return in(
        table,
        rows -> {
          var unused = rows.put(key.getBytes(UTF_8), Fields.encode(bytes(values)));
          return Status.OK;
        });
  }

  @Override
  public Status delete(String table, String key) {
    return in(
        table,
        rows -> {
          var unused = rows.delete(key.getBytes(UTF_8));
          return Status.OK;
        });
  }

  /**
   * Runs an operation on a table. A failure becomes a status named after its error code, which YCSB
   * counts; the first failure with each code is printed.
   */
  private Status in(String table, Function<Keyspace, Status> work) {
    try {
      return work.apply(
          tables.computeIfAbsent(table, name -> client().keyspace(name).with(options)));
    } catch (CapstanException | IllegalArgumentException e) {
      String name = e instanceof CapstanException error ? error.failure().name() : "BAD_REQUEST";
      if (REPORTED.add(name)) {
        System.err.println("capstan: " + e.getMessage());
      }
      return new Status(name, "the request failed");
    }
  }

  private boolean isEventual(String table) {
    try {
      return client().cluster().toCompletableFuture().join().isEventual(table);
    } catch (CompletionException e) {
      throw CapstanException.from(e);
    }
  }

  private CapstanClient client() {
    return Objects.requireNonNull(client, "init() has not been called");
  }

  private static Map<String, byte[]> bytes(Map<String, ByteIterator> values) {
    Map<String, byte[]> fields = new HashMap<>();
    values.forEach((name, value) -> fields.put(name, value.toArray()));
    return fields;
  }

  private static Map<String, ByteIterator> select(byte[] row, @Nullable Set<String> wanted) {
    Map<String, ByteIterator> selected = new HashMap<>();
    Fields.decode(row)
        .forEach(
            (name, value) -> {
              if (wanted == null || wanted.contains(name)) {
                selected.put(name, new ByteArrayByteIterator(value));
              }
            });
    return selected;
  }
}
