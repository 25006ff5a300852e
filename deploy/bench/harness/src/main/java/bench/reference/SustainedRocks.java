package bench.reference;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import bench.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntUnaryOperator;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * A program that measures the CPU time of random overwrites in RocksDB alone, without a log and
 * with their compactions. Its options are fixed, so that tuning Capstan does not move the
 * reference. It bypasses the load generator, whose work would count as RocksDB's.
 *
 * <p>Arguments: {@code DIRECTORY ROWS VALUE_BYTES IN_FLIGHT RESULTS_FILE}. IN_FLIGHT only names the
 * case. After loading the rows, it overwrites a quarter as many for each line of standard input.
 */
public final class SustainedRocks {
  private static final int BATCH_ROWS = 128;
  private static final List<String> UNFINISHED_WORK =
      List.of(
          "rocksdb.num-immutable-mem-table",
          "rocksdb.compaction-pending",
          "rocksdb.num-running-compactions");

  private final SplittableRandom random = new SplittableRandom(1);
  private final byte[] letters = new byte[64 << 20];
  private final RocksDB db;
  private final int rows;
  private final int valueBytes;

  private SustainedRocks(RocksDB db, int rows, int valueBytes) {
    this.db = db;
    this.rows = rows;
    this.valueBytes = valueBytes;
    for (int i = 0; i < letters.length; i++) {
      letters[i] = (byte) random.nextInt('a', 'z' + 1);
    }
  }

  public static void main(String[] arguments)
      throws RocksDBException, IOException, InterruptedException {
    RocksDB.loadLibrary();
    try (Options options = options();
        RocksDB db = RocksDB.open(options, arguments[0])) {
      SustainedRocks rocks =
          new SustainedRocks(db, Integer.parseInt(arguments[1]), Integer.parseInt(arguments[2]));
      rocks.write(rocks.rows, number -> number);
      BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      System.out.println("ready");
      while (requests.readLine() != null) {
        String line = Json.write(rocks.interval(Integer.parseInt(arguments[3])));
        Files.writeString(Path.of(arguments[4]), line + "\n", CREATE, APPEND);
        System.out.println("ready");
      }
    }
  }

  private static Options options() {
    return new Options()
        .setCreateIfMissing(true)
        .setWriteBufferSize(64 << 20)
        .setMaxWriteBufferNumber(2)
        .setMaxBackgroundJobs(2)
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        .setTableFormatConfig(
            new BlockBasedTableConfig()
                .setBlockCache(new LRUCache(256 << 20))
                .setFilterPolicy(new BloomFilter(10))
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true)
                .setCacheIndexAndFilterBlocks(true));
  }

  private Map<String, Object> interval(int inFlight) throws RocksDBException, InterruptedException {
    int puts = (rows + 3) / 4;
    long startNanos = System.nanoTime();
    long cpuStartNanos = cpuNanos();
    write(puts, number -> random.nextInt(rows));
    double nanos = (double) (System.nanoTime() - startNanos);
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("label", "rocksdb");
    fields.put("mix", "put");
    fields.put("c", inFlight);
    fields.put("value", valueBytes);
    fields.put("dist", "uniform");
    fields.put("keys", rows);
    fields.put("secs", nanos / 1e9);
    fields.put("ops", puts);
    fields.put("ops_s", Math.round(puts * 1e9 / nanos));
    fields.put("server_cpu", (cpuNanos() - cpuStartNanos) / nanos);
    fields.put("sustained", true);
    return fields;
  }

  /** Writes the chosen rows, and waits for the flushes and compactions that they have caused. */
  private void write(int puts, IntUnaryOperator row) throws RocksDBException, InterruptedException {
    try (WriteOptions unlogged = new WriteOptions().setDisableWAL(true)) {
      for (int first = 0; first < puts; first += BATCH_ROWS) {
        try (WriteBatch batch = new WriteBatch()) {
          for (int i = first; i < Math.min(puts, first + BATCH_ROWS); i++) {
            int offset = random.nextInt(letters.length - valueBytes);
            batch.put(
                key(row.applyAsInt(i)), Arrays.copyOfRange(letters, offset, offset + valueBytes));
          }
          db.write(unlogged, batch);
        }
      }
    }
    while (isBusy()) {
      Thread.sleep(100);
    }
  }

  private boolean isBusy() throws RocksDBException {
    for (String property : UNFINISHED_WORK) {
      if (db.getLongProperty(property) > 0) {
        return true;
      }
    }
    return false;
  }

  private static byte[] key(long row) {
    return ByteBuffer.allocate(16).putLong(row * 0x9e3779b97f4a7c15L).putLong(row).array();
  }

  private static long cpuNanos() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
  }
}
