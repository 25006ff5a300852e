package io.capstan.jepsen.run;

import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.HistoryWriter;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The existing output directory of one run, not shared with any other run. */
public record RunDirectory(Path root) {
  private static final String LATEST = "latest";
  private static final int TRIES_MAX = 1000;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** Orders the names of runs from the same second by their numeric suffix. */
  private static final Comparator<String> BY_NUMBER =
      Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

  /**
   * Creates a directory with a unique name.
   *
   * @param parent the directory that contains all runs; created if missing
   * @throws java.nio.file.NotDirectoryException if {@code parent} exists and is not a directory
   */
  public static RunDirectory create(Path parent, Plan plan, Instant now) throws IOException {
    if (Files.exists(parent) && !Files.isDirectory(parent)) {
      throw new NotDirectoryException(parent.toString());
    }
    Files.createDirectories(parent);
    String name =
        "%s-%s-%s-seed%d".formatted(TIME.format(now), plan.target(), plan.workload(), plan.seed());
    for (int attempt = 0; attempt < TRIES_MAX; attempt++) {
      Path root = parent.resolve(attempt == 0 ? name : name + "-" + attempt);
      try {
        Files.createDirectory(root);
        return new RunDirectory(root);
      } catch (FileAlreadyExistsException taken) {
        // Another run started in the same second. Try the next suffix.
      }
    }
    throw new IOException("cannot find an unused directory name based on " + parent.resolve(name));
  }

  /** Returns the latest run with the given seed under {@code parent}, which need not exist. */
  public static Optional<RunDirectory> newest(Path parent, long seed) throws IOException {
    if (!Files.isDirectory(parent)) {
      return Optional.empty();
    }
    try (Stream<Path> runs = Files.list(parent)) {
      return runs.filter(
              run -> run.getFileName().toString().matches("\\d.*-seed" + seed + "(-\\d+)?"))
          .map(RunDirectory::new)
          .filter(run -> Files.exists(run.plan()))
          .max(
              Comparator.comparing(RunDirectory::startSecond)
                  .thenComparing(RunDirectory::name, BY_NUMBER));
    }
  }

  private String name() {
    return root.getFileName().toString();
  }

  private String startSecond() {
    return name().replaceFirst("-\\D.*", "");
  }

  /** Points the {@code latest} symbolic link in the parent directory to this run. */
  void becomeLatest() throws IOException {
    Path latest = root.resolveSibling(LATEST);
    Path temporary = latest.resolveSibling(LATEST + "-" + root.getFileName());
    Files.createSymbolicLink(temporary, root.getFileName());
    Files.move(
        temporary, latest, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  public Path plan() {
    return root.resolve("plan.json");
  }

  /** Returns the path of the executed plan, which names the nodes and links each fault hit. */
  public Path executedPlan() {
    return root.resolve("done.json");
  }

  public Path history() {
    return root.resolve("history.jsonl");
  }

  public Path facts() {
    return root.resolve("facts.json");
  }

  /** Returns the path of the measured stalls, which a run of release 4 or earlier lacks. */
  public Path noise() {
    return root.resolve("noise.json");
  }

  public boolean isComplete() {
    return Files.exists(plan()) && Files.exists(facts()) && Files.exists(history());
  }

  /** Returns the parent of the nodes' directories. */
  public Path nodes() {
    return root.resolve("nodes");
  }

  void writePlan(Path file, Plan plan) throws IOException {
    try (var out = Files.newBufferedWriter(file)) {
      PlanFile.write(plan, out);
    }
  }

  void writeFacts(Facts facts) throws IOException {
    try (var out = Files.newBufferedWriter(facts())) {
      FactsFile.write(facts, out);
    }
  }

  void writeNoise(Noise noise) throws IOException {
    try (var out = Files.newBufferedWriter(noise())) {
      NoiseFile.write(noise, out);
    }
  }

  /** Writes part of the history to a new file, and returns its path. */
  public Path writeWitness(List<Event> events) throws IOException {
    Path file = newFile("witness", ".jsonl");
    try (HistoryWriter out = new HistoryWriter(Files.newBufferedWriter(file))) {
      for (Event event : events) {
        out.write(event);
      }
    }
    return file;
  }

  /** Writes a minimized plan to a new file, and returns its path. */
  public Path writeShrunkPlan(Plan plan) throws IOException {
    Path file = newFile("shrunk-plan", ".json");
    writePlan(file, plan);
    return file;
  }

  /** Creates an empty file with a unique name. */
  private Path newFile(String name, String suffix) throws IOException {
    for (int number = 1; number <= TRIES_MAX; number++) {
      try {
        return Files.createFile(root.resolve(name + (number == 1 ? "" : "-" + number) + suffix));
      } catch (FileAlreadyExistsException taken) {
        // The name is taken. Try the next suffix.
      }
    }
    throw new IOException(
        "cannot find an unused file name based on " + root.resolve(name + suffix));
  }
}
