package io.capstan.server.storage.rocksdb;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.capstan.server.storage.RowKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link GarbageEstimate} of a store, per keyspace and shard. RocksDB's own statistics cannot
 * replace this ledger, because they do not distinguish a put that shrinks a row from one that adds
 * a row.
 *
 * <p>The ledger is advisory. It is saved without syncing, and losing it only leaves the garbage to
 * RocksDB's automatic compaction. Thread-safe.
 */
final class GarbageLedger {
  private static final Logger LOG = LoggerFactory.getLogger(GarbageLedger.class);
  private static final String FILE = "GARBAGE";

  private final Path file;
  private final NavigableMap<ByteString, GarbageEstimate> entries =
      new TreeMap<>(GarbageEstimate.KEY_ORDER);
  private final Map<ByteString, Long> grownAtCall = new HashMap<>();
  private long calls;
  private final Object saving = new Object();
  private List<GarbageEstimate> saved = List.of(); // guarded by saving

  /** Loads the ledger of the store in a directory. */
  GarbageLedger(Path directory) {
    file = directory.resolve(FILE);
    try {
      CodedInputStream in = CodedInputStream.newInstance(Files.readAllBytes(file));
      while (!in.isAtEnd()) {
        add(
            new GarbageEstimate(
                in.readBytes(), in.readBytes(), in.readInt64(), in.readInt64(), false));
      }
      saved = all();
    } catch (NoSuchFileException e) {
      LOG.trace("{} has no recorded garbage", directory);
    } catch (IOException e) {
      LOG.debug("Ignoring the rest of {}", file, e);
    }
  }

  /** Returns the garbage that results from deleting or shrinking one row. */
  static GarbageEstimate ofRow(byte[] key, long bytes) {
    return new GarbageEstimate(
        shardOf(key), ByteString.copyFrom(RowKey.successor(key)), bytes, 0, true);
  }

  /** Returns the prefix at which the entry for a row's garbage starts. */
  static ByteString shardOf(byte[] key) {
    return ByteString.copyFrom(key, 0, Math.min(key.length, RowKey.PREFIX_BYTES));
  }

  synchronized void add(GarbageEstimate garbage) {
    if (garbage.bytes() > 0
        && GarbageEstimate.KEY_ORDER.compare(garbage.from(), garbage.to()) < 0) {
      entries.merge(garbage.from(), garbage, GarbageEstimate::plus);
    }
  }

  /** Returns all entries in key order. */
  synchronized List<GarbageEstimate> all() {
    return List.copyOf(entries.values());
  }

  /** Returns the entries that start in the range [from, to), in key order. */
  synchronized List<GarbageEstimate> within(ByteString from, ByteString to) {
    return List.copyOf(entries.subMap(from, to).values());
  }

  /**
   * Returns all entries in key order. Those that have not grown for the given number of calls are
   * marked as settled.
   */
  synchronized List<GarbageEstimate> settle(int quietCalls) {
    calls++;
    List<GarbageEstimate> all = new ArrayList<>();
    grownAtCall.values().removeIf(call -> calls - call >= quietCalls);
    for (GarbageEstimate garbage : entries.values()) {
      if (garbage.isGrowing()) {
        grownAtCall.put(garbage.from(), calls);
      }
      all.add(grownAtCall.containsKey(garbage.from()) ? garbage.growing() : garbage);
    }
    entries.replaceAll((from, garbage) -> garbage.settled());
    return all;
  }

  /** Subtracts garbage that was compacted away. Garbage added in the meantime remains. */
  synchronized void subtract(List<GarbageEstimate> reclaimed) {
    for (GarbageEstimate each : reclaimed) {
      entries.computeIfPresent(
          each.from(), (from, now) -> now.bytes() > each.bytes() ? now.minus(each) : null);
    }
  }

  /**
   * Saves the ledger if it has changed. A failure, such as a full disk, is ignored.
   *
   * @param retained further garbage, which open views keep and a restart makes reclaimable
   */
  void save(List<GarbageEstimate> retained) {
    synchronized (saving) {
      List<GarbageEstimate> now =
          Stream.concat(all().stream(), retained.stream()).map(GarbageEstimate::settled).toList();
      if (now.equals(saved)) {
        return;
      }
      try {
        Path next = file.resolveSibling(FILE + ".new");
        Files.write(next, encode(now));
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        saved = now;
      } catch (IOException e) {
        LOG.debug("Cannot save {}", file, e);
      }
    }
  }

  private static byte[] encode(List<GarbageEstimate> all) throws IOException {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    for (GarbageEstimate each : all) {
      out.writeBytesNoTag(each.from());
      out.writeBytesNoTag(each.to());
      out.writeInt64NoTag(each.rowBytes());
      out.writeInt64NoTag(each.rangeBytes());
    }
    out.flush();
    return bytes.toByteString().toByteArray();
  }
}
