package io.capstan.server.eventual.merkle;

import io.capstan.runtime.Ticker;
import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that keeps Merkle trees from a clean stop to the next start (repair.md Q9). It names the
 * fingerprint of the closed store, and is ignored for any other store. It is only a cache, so
 * errors are logged and the trees are rebuilt. All numbers are big-endian:
 *
 * <pre>
 *   header   format (4 bytes), number of trees (4), fingerprint (32), CRC-32C (4)
 *   entries  for each tree: keyspace (4), slice (4), time of its last scan (8), depth (4), rows (8),
 *            root (16), tombstones (8), two GC bounds (16); then a CRC-32C
 *   nodes    for each tree that has rows: a {@link SavedTree}
 * </pre>
 */
public final class TreeFile {
  private static final Logger LOG = LoggerFactory.getLogger(TreeFile.class);
  private static final int FORMAT = 2;
  private static final int FINGERPRINT_BYTES = 32;
  private static final int HEADER_BYTES = 44;
  private static final int ENTRY_BYTES = 68;

  private final FileOps files;
  private final Path file;
  private final Fingerprint store;
  private final InstantSource clock;
  private final Ticker ticker;

  // The number of trees in the file, or 0 if it does not match the store.
  private final int savedTrees;

  /**
   * A source of a SHA-256 hash that changes whenever the closed store's content may have changed.
   */
  public interface Fingerprint {
    byte[] take() throws IOException;
  }

  /** Checks the file in a node's directory against the store, which must not be open yet. */
  public TreeFile(
      FileOps files, Path nodeDirectory, Fingerprint store, InstantSource clock, Ticker ticker) {
    this.files = files;
    this.file = nodeDirectory.resolve("eventual.trees");
    this.store = store;
    this.clock = clock;
    this.ticker = ticker;
    this.savedTrees = countIfCurrent();
  }

  private int countIfCurrent() {
    try {
      ByteBuffer header = readChecked(0, HEADER_BYTES);
      int format = header.getInt();
      int count = header.getInt();
      if (format == FORMAT
          && header.slice().limit(FINGERPRINT_BYTES).equals(ByteBuffer.wrap(store.take()))) {
        return count;
      }
      LOG.info("The store has changed since its Merkle trees were saved; rebuilding them");
    } catch (IOException e) {
      LOG.debug("No Merkle trees can be restored", e);
    }
    return 0;
  }

  /** Returns the saved trees without reading their leaves. */
  Map<KeyspaceSlice, LiveTree> read() {
    try {
      return savedTrees == 0
          ? Map.of()
          : parse(readChecked(HEADER_BYTES, entriesBytes(savedTrees)));
    } catch (IOException e) {
      LOG.warn("Cannot read the saved Merkle trees; rebuilding them: {}", e.toString());
      return Map.of();
    }
  }

  private Map<KeyspaceSlice, LiveTree> parse(ByteBuffer entries) {
    Map<KeyspaceSlice, LiveTree> trees = new HashMap<>();
    int offset = HEADER_BYTES + entriesBytes(savedTrees);
    for (int i = 0; i < savedTrees; i++) {
      KeyspaceSlice slice = new KeyspaceSlice(entries.getInt(), entries.getInt());
      long ageNanos =
          TimeUnit.MILLISECONDS.toNanos(Math.max(0, clock.millis() - entries.getLong()));
      MerkleTree.Summary summary =
          new MerkleTree.Summary(
              entries.getInt(),
              new SliceSum(entries.getLong(), entries.getLong(), entries.getLong()),
              entries.getLong(),
              entries.getLong(),
              entries.getLong());
      SavedTree nodes = new SavedTree(summary, sectionAt(offset));
      trees.put(slice, new LiveTree(new MerkleTree(summary), ticker.nanos() - ageNanos, nodes));
      offset += SavedTree.bytes(summary);
    }
    return trees;
  }

  private SavedTree.Source sectionAt(int start) {
    return (offset, length) -> files.read(file, start + offset, length);
  }

  /** Reads a section that ends with its checksum. */
  private ByteBuffer readChecked(int offset, int length) throws IOException {
    ByteBuffer section = ByteBuffer.wrap(files.read(file, offset, length));
    int end = length - Integer.BYTES;
    if (checksum(section, 0, end) != section.getInt(end)) {
      throw new IOException(file + " has a wrong checksum");
    }
    return section.slice(0, end);
  }

  /** Replaces the file. The trees must have their leaves, and must not change meanwhile. */
  void write(Map<KeyspaceSlice, LiveTree> trees) {
    try {
      if (!trees.isEmpty()) {
        files.writeAtomically(file, encode(trees, store.take()));
      }
    } catch (IOException e) {
      LOG.warn("Cannot save the Merkle trees; the next start will rebuild them: {}", e.toString());
    }
  }

  private byte[] encode(Map<KeyspaceSlice, LiveTree> trees, byte[] fingerprint) {
    int nodesOffset = HEADER_BYTES + entriesBytes(trees.size());
    int nodesBytes =
        trees.values().stream().mapToInt(live -> SavedTree.bytes(live.tree.summary())).sum();
    ByteBuffer out = ByteBuffer.allocate(nodesOffset + nodesBytes);
    ByteBuffer nodes = out.slice(nodesOffset, nodesBytes);
    out.putInt(FORMAT).putInt(trees.size()).put(fingerprint);
    out.putInt(checksum(out, 0, out.position()));
    trees.forEach((slice, live) -> encode(slice, live, out, nodes));
    return out.putInt(checksum(out, HEADER_BYTES, out.position())).array();
  }

  private void encode(KeyspaceSlice slice, LiveTree live, ByteBuffer entries, ByteBuffer nodes) {
    MerkleTree.Summary summary = live.tree.summary();
    SavedTree.write(live.tree, nodes);
    entries
        .putInt(slice.keyspaceIncarnation())
        .putInt(slice.slice())
        .putLong(clock.millis() - TimeUnit.NANOSECONDS.toMillis(ticker.nanos() - live.scannedNanos))
        .putInt(summary.bits())
        .putLong(summary.total().rows())
        .putLong(summary.total().high())
        .putLong(summary.total().low())
        .putLong(summary.deleted())
        .putLong(summary.removableFromMillis())
        .putLong(summary.expiresFromMillis());
  }

  private static int entriesBytes(int trees) {
    return trees * ENTRY_BYTES + Integer.BYTES;
  }

  private static int checksum(ByteBuffer bytes, int from, int to) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(from, to - from));
    return (int) crc.getValue();
  }
}
