package io.capstan.ycsb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.Capstan;
import io.capstan.CapstanException;
import io.capstan.Codec;
import io.capstan.Failure;
import io.capstan.Keyspace;
import io.capstan.Level;
import io.capstan.Quorum;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.DBException;
import site.ycsb.Status;

/**
 * The YCSB binding for Capstan. A YCSB table maps to an existing keyspace, and a record to one row.
 * The binding uses the library that applications use, and its properties are described in
 * docs/operations/measuring.md.
 *
 * <p>Thread safety: YCSB creates one instance per thread. All instances share one client.
 */
public final class CapstanDb extends DB {
  /** Unlike {@link Codec#utf8}, it accepts any stored key, so that no key fails a scan. */
  static final Codec<String> KEYS =
      Codec.of(key -> key.getBytes(UTF_8), bytes -> new String(bytes, UTF_8));

  private static final List<String> PROPERTIES =
      List.of("capstan.seeds", "capstan.level", "capstan.quorum", "capstan.region");

  private static final Object LOCK = new Object();
  private static final Set<String> REPORTED = ConcurrentHashMap.newKeySet();

  // Guarded by LOCK.
  private static @Nullable Capstan shared;
  private static int users;

  private final Map<String, Keyspace<String, byte[]>> tables = new HashMap<>();
  private final Map<String, Boolean> eventual = new HashMap<>();
  private @Nullable Capstan client;
  private Level level = Level.STRONG;
  private @Nullable Quorum quorum;

  public CapstanDb() {}

  @Override
  public void init() throws DBException {
    try {
      getProperties().stringPropertyNames().forEach(CapstanDb::requireKnown);
      level = level(getProperties().getProperty("capstan.level", "strong"));
      quorum = quorum(getProperties().getProperty("capstan.quorum"));
      client =
          share(
              getProperties().getProperty("capstan.seeds", "127.0.0.1:7400"),
              getProperties().getProperty("capstan.region", ""));
    } catch (IllegalArgumentException | CapstanException e) {
      throw new DBException(e);
    }
  }

  private static void requireKnown(String property) {
    if (property.startsWith("capstan.") && !PROPERTIES.contains(property)) {
      throw new IllegalArgumentException(
          "unknown property " + property + "; use one of " + String.join(", ", PROPERTIES));
    }
  }

  private static Level level(String name) {
    return switch (name.toLowerCase(Locale.ROOT)) {
      case "strong" -> Level.STRONG;
      case "session" -> Level.SESSION;
      case "eventual" -> Level.EVENTUAL;
      default ->
          throw new IllegalArgumentException(
              "capstan.level must be strong, session or eventual, not " + name);
    };
  }

  private static @Nullable Quorum quorum(@Nullable String name) {
    if (name == null) {
      return null;
    }
    if (!List.of("one", "majority", "all", "local-majority", "each-majority").contains(name)) {
      throw new IllegalArgumentException(
          "capstan.quorum must be one, majority, all, local-majority or each-majority, not "
              + name);
    }
    return Quorum.valueOf(name.replace('-', '_').toUpperCase(Locale.ROOT));
  }

  private static Capstan share(String seeds, String region) {
    synchronized (LOCK) {
      if (shared == null) {
        var builder = Capstan.builder().seeds(seeds.split(",", -1));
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
          Optional<byte[]> row = rows.get(key);
          row.ifPresent(found -> result.putAll(select(found, fields)));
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
          rows.range(start, "")
              .page(count)
              .items()
              .forEach(row -> result.add(new HashMap<>(select(row.value(), fields))));
          return Status.OK;
        });
  }

  /**
   * Updates fields with a read-modify-write, which is atomic except in an EVENTUAL keyspace.
   * Concurrent updates of a STRONG record may share one write, and each returns once that write is
   * durable.
   */
  @Override
  public Status update(String table, String key, Map<String, ByteIterator> values) {
    if (Boolean.parseBoolean(getProperties().getProperty("writeallfields"))) {
      return insert(table, key, values);
    }
    Map<String, byte[]> changes = bytes(values);
    return in(
        table, rows -> update(rows, key, row -> row.map(found -> Fields.with(found, changes))));
  }

  private Status update(
      Keyspace<String, byte[]> rows, String key, UnaryOperator<Optional<byte[]>> change) {
    Optional<byte[]> updated;
    if (eventual.computeIfAbsent(rows.name(), this::isEventual)) {
      updated = change.apply(rows.get(key));
      updated.ifPresent(value -> rows.put(key, value));
    } else {
      updated = rows.update(key, change);
    }
    return updated.isPresent() ? Status.OK : Status.NOT_FOUND;
  }

  @Override
  public Status insert(String table, String key, Map<String, ByteIterator> values) {
    return in(
        table,
        rows -> {
          rows.put(key, Fields.encode(bytes(values)));
          return Status.OK;
        });
  }

  @Override
  public Status delete(String table, String key) {
    return in(
        table,
        rows -> {
          rows.delete(key);
          return Status.OK;
        });
  }

  /**
   * Runs an operation on a table. A failure becomes a status named after its error code, which YCSB
   * counts; the first failure with each code is printed.
   */
  private Status in(String table, Function<Keyspace<String, byte[]>, Status> work) {
    try {
      return work.apply(tables.computeIfAbsent(table, this::open));
    } catch (CapstanException | IllegalArgumentException e) {
      String name = e instanceof CapstanException error ? error.failure().name() : "BAD_REQUEST";
      if (REPORTED.add(name)) {
        System.err.println("capstan: " + e.getMessage());
        if (level.equals(Level.STRONG) && name.equals(Failure.LEVEL_UNSUPPORTED.name())) {
          System.err.println("capstan: for an EVENTUAL keyspace, add -p capstan.level=session");
        }
      }
      return new Status(name, "the request failed");
    }
  }

  private Keyspace<String, byte[]> open(String table) {
    Keyspace<String, byte[]> rows = client().keyspace(table, KEYS, Codec.bytes()).at(level);
    return quorum == null ? rows : rows.waitingFor(quorum);
  }

  private boolean isEventual(String table) {
    return client().keyspaces().list().stream()
        .anyMatch(keyspace -> keyspace.name().equals(table) && !keyspace.isStrong());
  }

  private Capstan client() {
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
        .forEach((name, value) -> {
          if (wanted == null || wanted.contains(name)) {
            selected.put(name, new ByteArrayByteIterator(value));
          }
        });
    return selected;
  }
}
