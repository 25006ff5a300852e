package io.capstan.server.storage.rocksdb;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.util.Sha256;
import io.capstan.v1.CheckpointFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/** Utilities for the files created by {@link RowStore#checkpoint}. */
public final class CheckpointFiles {
  /** The suffix of SST files, which are immutable. */
  private static final String ROWS = ".sst";

  /**
   * The length of the SST file tail that is hashed. The tail identifies the file uniquely: it
   * contains the writing process and the file number, from which RocksDB derives its unique ids.
   */
  private static final int FINGERPRINT_BYTES = 8 << 10;

  static {
    RocksLibrary.load();
  }

  private CheckpointFiles() {}

  /** Returns the files of a checkpoint, sorted by name. */
  public static List<CheckpointFile> list(Path directory) throws IOException {
    List<Path> paths;
    try (Stream<Path> all = Files.list(directory)) {
      paths = all.sorted().toList();
    }
    List<CheckpointFile> files = new ArrayList<>();
    for (Path path : paths) {
      String name = String.valueOf(path.getFileName());
      CheckpointFile.Builder file =
          CheckpointFile.newBuilder().setName(name).setSize(Files.size(path));
      if (name.endsWith(ROWS)) {
        file.setFingerprint(ByteString.copyFrom(hashOfEnd(path)));
      }
      files.add(file.build());
    }
    return files;
  }

  /** Verifies an SST file's checksums, and throws {@link StoreException} if it is corrupt. */
  public static void verifyChecksums(Path path) {
    try (Options options = new Options();
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(path.toString());
      reader.verifyChecksum();
    } catch (RocksDBException e) {
      throw new StoreException("The file " + path + " is corrupt: " + e.getMessage(), e);
    }
  }

  private static byte[] hashOfEnd(Path path) throws IOException {
    try (FileChannel file = FileChannel.open(path)) {
      ByteBuffer end = ByteBuffer.allocate((int) Math.min(FINGERPRINT_BYTES, file.size()));
      file.position(file.size() - end.capacity());
      while (end.hasRemaining() && file.read(end) >= 0) {
        // Read until the buffer is full.
      }
      return Sha256.begin().digest(end.array());
    }
  }
}
