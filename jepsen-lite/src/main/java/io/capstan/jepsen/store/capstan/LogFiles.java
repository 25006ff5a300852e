package io.capstan.jepsen.store.capstan;

import io.capstan.jepsen.store.NodeLogs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The write-ahead logs in a Capstan server's data directory.
 *
 * <p>In the RocksDB log of EVENTUAL keyspaces, one byte of a record is flipped. RocksDB cannot read
 * past it, so all later records are lost and must be recovered from other replicas. A Raft log must
 * never lose acknowledged entries, so it only gets a torn record appended, as a crash during a
 * write would leave.
 *
 * @param data the server's data directory
 */
record LogFiles(Path data) implements NodeLogs {
  /** An offset into a RocksDB log record that is past the header in both header formats. */
  private static final int INTO_RECORD = 11;

  @Override
  public Map<String, Long> lengths() {
    return newestRowLog().map(log -> Map.of(log.toString(), size(log))).orElse(Map.of());
  }

  @Override
  public Optional<String> corrupt(Map<String, Long> intactBytes) {
    List<String> corruptions = new ArrayList<>();
    newestRowLog()
        .flatMap(log -> corrupt(log, intactBytes.getOrDefault(log.toString(), 0L)))
        .ifPresent(corruptions::add);
    for (Path segment : openRaftSegments()) {
      if (RaftSegment.tear(segment)) {
        corruptions.add("a torn record at the end of " + name(segment));
      }
    }
    return corruptions.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", corruptions));
  }

  private Optional<String> corrupt(Path log, long intactBytes) {
    long length = size(log);
    long at = intactBytes + INTO_RECORD;
    if (at >= length) {
      return Optional.empty();
    }
    try (FileChannel file =
        FileChannel.open(log, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      file.read(one, at);
      file.write(ByteBuffer.wrap(new byte[] {(byte) ~one.get(0)}), at);
      return Optional.of("%s from byte %d of %d on".formatted(name(log), intactBytes, length));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the highest-numbered RocksDB log, which is the newest. Reads only names, because a
   * running node may delete any of its files.
   */
  private Optional<Path> newestRowLog() {
    Path rows = data.resolve("eventual");
    if (!Files.isDirectory(rows)) {
      return Optional.empty();
    }
    try (Stream<Path> files = Files.list(rows)) {
      return files
          .filter(file -> file.toString().endsWith(".log"))
          .max(Comparator.comparing(Path::toString));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private List<Path> openRaftSegments() {
    Path directory = data.resolve("raft");
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.walk(directory)) {
      return files
          .filter(Files::isRegularFile)
          .filter(file -> String.valueOf(file.getFileName()).startsWith("log_inprogress_"))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String name(Path file) {
    return data.relativize(file).toString();
  }

  /** Returns 0 for a log that its node has deleted. */
  private static long size(Path file) {
    try {
      return Files.size(file);
    } catch (NoSuchFileException deleted) {
      return 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
