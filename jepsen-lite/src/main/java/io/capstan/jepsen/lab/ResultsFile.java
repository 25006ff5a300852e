package io.capstan.jepsen.lab;

import io.capstan.client.shell.CommandFailed;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * A lab's results file, with one {@link ResultLine} per line, locked for appending by this process.
 *
 * <p>The lock is on the file itself and is released when the process exits for any reason. POSIX
 * also releases it when the process closes any other descriptor of the file, so the lock holder
 * must read through this object. Each line is synced to disk. A partial last line left by a killed
 * writer is ignored, and is truncated when the file is opened.
 *
 * <p>Not thread-safe.
 */
public final class ResultsFile implements AutoCloseable {
  private final Path file;
  private final FileChannel channel;

  private ResultsFile(Path file, FileChannel channel) {
    this.file = file;
    this.channel = channel;
  }

  /**
   * Opens and locks the file, creating it if necessary.
   *
   * @throws CommandFailed if this or another process already has it open
   */
  public static ResultsFile open(Path file) {
    try {
      Files.createDirectories(file.toAbsolutePath().getParent());
      ResultsFile results = new ResultsFile(file, channel(file, StandardOpenOption.CREATE));
      if (!results.lock()) {
        results.close();
        throw CommandFailed.unavailable(
            "another lab is writing to " + file, "see: kv lab status   (or specify another file)");
      }
      results.repairLastLine();
      return results;
    } catch (IOException e) {
      throw unusable(file, e);
    }
  }

  /** Returns true if any process currently holds the file's lock. */
  static boolean isOpen(Path file) {
    if (!Files.exists(file)) {
      return false;
    }
    try (ResultsFile results = new ResultsFile(file, channel(file, StandardOpenOption.WRITE))) {
      return !results.lock();
    } catch (IOException e) {
      throw unusable(file, e);
    }
  }

  /** Returns the complete lines of a file, if it exists. This process must not have it open. */
  public static List<ResultLine> read(Path file) {
    try {
      return Files.exists(file)
          ? lines(file, new String(Files.readAllBytes(file), StandardCharsets.UTF_8))
          : List.of();
    } catch (IOException e) {
      throw unusable(file, e);
    }
  }

  List<ResultLine> lines() {
    try {
      return lines(file, new String(bytes(), StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw unusable(file, e);
    }
  }

  void append(ResultLine line) {
    try {
      write(line.json() + "\n");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + file, e);
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  private static FileChannel channel(Path file, StandardOpenOption option) throws IOException {
    return FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE, option);
  }

  private boolean lock() throws IOException {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException ownedHere) {
      return false;
    }
  }

  /** Terminates the last line if it is complete, or truncates it if it is partial. */
  private void repairLastLine() throws IOException {
    byte[] bytes = bytes();
    int end = bytes.length;
    while (end > 0 && bytes[end - 1] != '\n') {
      end--;
    }
    if (isComplete(new String(bytes, end, bytes.length - end, StandardCharsets.UTF_8))) {
      write("\n");
    } else {
      channel.truncate(end);
    }
  }

  private void write(String text) throws IOException {
    ByteBuffer bytes = StandardCharsets.UTF_8.encode(text);
    channel.position(channel.size());
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
    channel.force(true);
  }

  private byte[] bytes() throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(channel.size()));
    channel.position(0);
    while (bytes.hasRemaining()) {
      if (channel.read(bytes) < 0) {
        throw new EOFException(file + " was truncated while being read");
      }
    }
    return bytes.array();
  }

  private static List<ResultLine> lines(Path file, String text) {
    List<ResultLine> lines = new ArrayList<>();
    int number = 0;
    for (int from = 0; from < text.length(); ) {
      int end = text.indexOf('\n', from);
      String line = text.substring(from, end < 0 ? text.length() : end);
      number++;
      if (end >= 0 || isComplete(line)) {
        lines.add(line(file, number, line));
      }
      from = end < 0 ? text.length() : end + 1;
    }
    return lines;
  }

  private static ResultLine line(Path file, int number, String line) {
    try {
      return ResultLine.parse(line);
    } catch (IOException e) {
      String problem = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
      throw CommandFailed.usage(
          "%s, line %d is not a valid lab result: %s".formatted(file, number, problem),
          "correct or remove the line");
    }
  }

  private static boolean isComplete(String line) {
    try {
      ResultLine unused = ResultLine.parse(line);
      return true;
    } catch (IOException torn) {
      return false;
    }
  }

  private static CommandFailed unusable(Path file, IOException e) {
    return CommandFailed.usage(
        "cannot use " + file + ": " + e, "specify another file with --results");
  }
}
