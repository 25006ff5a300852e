package io.capstan.jepsen.lab;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.JsonBinding;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The parameters of a lab's latest run. The file remains after the run ends.
 *
 * @param from the number of leading result lines to ignore; 0 for a resumed run
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record RunState(long pid, Seeds seeds, String commit, int from) {
  private static final JsonBinding<RunState> JSON =
      new JsonBinding<>(
          RunState.class, JsonBinding.asString(Seeds.class, Seeds::parse, Seeds::toString));

  void write(Path file) {
    try {
      Files.createDirectories(file.toAbsolutePath().getParent());
      Path fresh = file.resolveSibling(file.getFileName() + ".new");
      Files.writeString(fresh, JSON.write(this, /* indent= */ false) + "\n");
      Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + file, e);
    }
  }

  /** Reads the state, or returns empty if the file does not exist. */
  static Optional<RunState> read(Path file) {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      return Optional.of(JSON.read(Files.readString(file)));
    } catch (IOException e) {
      throw CommandFailed.usage("cannot read " + file + ": " + e.getMessage(), "remove it");
    }
  }

  /** Returns the latest result of each seed of this run, except for seeds that await a rerun. */
  Map<Long, ResultLine> latestResults(String lab, List<ResultLine> lines) {
    Map<Long, ResultLine> done = new TreeMap<>();
    lines.stream()
        .skip(from)
        .filter(line -> line.lab().equals(lab) && line.commit().equals(commit))
        .filter(line -> seeds.contains(line.seed()))
        .forEach(line -> done.put(line.seed(), line));
    done.values().removeIf(line -> LabLiveness.deservesRerun(line.outcome()));
    return done;
  }
}
