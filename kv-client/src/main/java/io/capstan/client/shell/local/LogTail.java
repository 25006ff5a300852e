package io.capstan.client.shell.local;

import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A reader that tails and follows a log file. Not thread-safe. */
final class LogTail {
  /** The maximum number of bytes read per call. */
  private static final int TAIL_BYTES_MAX = 1 << 20;

  private final Path file;
  private long position;

  /** Starts following the file from its current end. */
  LogTail(Path file) throws IOException {
    this.file = file;
    this.position = Files.exists(file) ? Files.size(file) : 0;
  }

  /** Returns up to {@code count} lines from the end of a file. */
  static List<String> last(Path file, int count) throws IOException {
    try (var input = new RandomAccessFile(file.toFile(), "r")) {
      long length = input.length();
      input.seek(Math.max(0, length - TAIL_BYTES_MAX));
      byte[] tail = new byte[(int) Math.min(length, TAIL_BYTES_MAX)];
      input.readFully(tail);
      List<String> lines = new String(tail, StandardCharsets.UTF_8).lines().toList();
      return lines.subList(Math.max(0, lines.size() - count), lines.size());
    }
  }

  /** Copies the bytes appended since the last call. Restarts at offset 0 if the file has shrunk. */
  void copyNew(OutputStream out) throws IOException {
    if (!Files.exists(file)) {
      return;
    }
    try (var input = new RandomAccessFile(file.toFile(), "r")) {
      long length = input.length();
      position = length < position ? 0 : position;
      input.seek(position);
      byte[] appended = new byte[(int) Math.min(length - position, TAIL_BYTES_MAX)];
      input.readFully(appended);
      out.write(appended);
      out.flush();
      position += appended.length;
    }
  }
}
