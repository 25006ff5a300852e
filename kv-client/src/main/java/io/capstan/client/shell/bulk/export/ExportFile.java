package io.capstan.client.shell.bulk.export;

import io.capstan.client.shell.bulk.input.Format;
import io.capstan.util.DurableFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.zip.GZIPOutputStream;

/**
 * An output file that is written under a temporary name and atomically renamed on commit. An
 * existing target file is untouched unless the commit succeeds. Not thread-safe.
 */
final class ExportFile implements AutoCloseable {
  private static final String SUFFIX = ".capstan-export";
  private static final int BUFFER_BYTES = 1 << 16;

  private final Path path;
  private final Path temporary;
  private final FileChannel channel;
  private final OutputStream stream;

  ExportFile(Path target) throws IOException {
    path = Files.exists(target) ? target.toRealPath() : target;
    temporary = path.resolveSibling(path.getFileName() + SUFFIX);
    channel =
        FileChannel.open(
            temporary,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE);
    OutputStream plain = new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES);
    stream = isGzip(path) ? new GZIPOutputStream(plain, BUFFER_BYTES) : plain;
  }

  private static boolean isGzip(Path path) {
    return path.toString().toLowerCase(Locale.ROOT).endsWith(Format.GZIP);
  }

  OutputStream stream() {
    return stream;
  }

  /** Flushes and syncs the file, then renames it to the target path. */
  void commit() throws IOException {
    if (stream instanceof GZIPOutputStream gzip) {
      gzip.finish();
    }
    stream.flush();
    channel.force(true);
    DurableFiles.rename(temporary, path);
  }

  @Override
  public void close() throws IOException {
    channel.close();
    Files.deleteIfExists(temporary);
  }
}
