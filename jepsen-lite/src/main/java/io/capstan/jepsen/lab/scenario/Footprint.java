package io.capstan.jepsen.lab.scenario;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The resource usage of a local process, read from Linux's {@code /proc}. */
record Footprint(long residentMebibytes, long threads, long files) {
  static Footprint of(ProcessHandle process) {
    Path directory = Path.of("/proc", Long.toString(process.pid()));
    try (Stream<Path> open = Files.list(directory.resolve("fd"))) {
      List<String> status = Files.readAllLines(directory.resolve("status"));
      return new Footprint(
          number(status, "VmRSS:") >> 10, number(status, "Threads:"), open.count());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long number(List<String> status, String name) {
    return status.stream()
        .filter(line -> line.startsWith(name))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
        .sum();
  }
}
