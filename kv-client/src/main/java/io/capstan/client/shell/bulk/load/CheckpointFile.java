package io.capstan.client.shell.bulk.load;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.load.Checkpoint.Target;
import io.capstan.client.shell.output.JsonBinding;
import io.capstan.client.shell.output.JsonBinding.Range;
import io.capstan.session.ClusterIncarnation;
import io.capstan.util.DurableFiles;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A file that stores a checkpoint as one JSON object. Each update is synced to disk and then
 * atomically renamed into place. Not thread-safe.
 */
record CheckpointFile(Path path) {
  private static final String FORMAT = "1";
  private static final String SUFFIX = ".capstan-load";

  /** An instance that disables checkpointing. */
  static final CheckpointFile NONE = new CheckpointFile(Path.of(""));

  /** Returns true if checkpoints are persisted, so that an interrupted load can be resumed. */
  boolean isKept() {
    return !path.toString().isEmpty();
  }

  /** Returns the default checkpoint file, next to the input file. */
  static CheckpointFile beside(Path loaded) {
    return new CheckpointFile(loaded.resolveSibling(loaded.getFileName() + SUFFIX));
  }

  /** Returns the path of the {@link LoadJournal}. */
  Path journal() {
    return path.resolveSibling(path.getFileName() + ".journal");
  }

  /** Returns the checkpoint, if there is one. Throws a usage error if the file is invalid. */
  Optional<Checkpoint> read() {
    if (!isKept()) {
      return Optional.empty();
    }
    try {
      return Optional.of(parse(Files.readString(path)));
    } catch (NoSuchFileException none) {
      return Optional.empty();
    } catch (IOException | IllegalArgumentException e) {
      throw CommandFailed.usage(
          "the checkpoint " + path + " cannot be used: " + e.getMessage(),
          "start over with --restart, or choose another file with --checkpoint");
    }
  }

  void write(Checkpoint checkpoint) throws IOException {
    if (!isKept()) {
      return;
    }
    Path temporary = path.resolveSibling(path.getFileName() + ".new");
    DurableFiles.replace(path, temporary, text(checkpoint).getBytes(StandardCharsets.UTF_8));
  }

  void remove() throws IOException {
    if (isKept()) {
      DurableFiles.delete(path);
    }
  }

  /** Does not use {@link JsonBinding}, so that only a resumed load pays for initializing it. */
  private static String text(Checkpoint checkpoint) {
    return JsonWriter.text(json ->
        json.field("format", FORMAT)
            .field("cluster", checkpoint.target().cluster())
            .field(
                "cluster_incarnation",
                HexFormat.of().toHexDigits(checkpoint.target().clusterIncarnation()))
            .field("keyspace", checkpoint.target().keyspace())
            .field("incarnation", checkpoint.target().incarnation())
            .field("options", checkpoint.target().options())
            .field("file_bytes", checkpoint.file().bytes())
            .field("head_sha256", checkpoint.file().head())
            .field("tail_sha256", checkpoint.file().tail())
            .field("offset", checkpoint.progress().acknowledged().offset())
            .field("line", checkpoint.progress().acknowledged().line())
            .field("loaded", checkpoint.progress().loaded())
            .field("superseded", checkpoint.progress().superseded())
            .field("rejected", checkpoint.progress().rejected()))
        + "\n";
  }

  private static Checkpoint parse(String text) throws IOException {
    if (!new JsonBinding<>(Header.class).read(text).format().equals(FORMAT)) {
      throw new IllegalArgumentException("its format is not " + FORMAT);
    }
    return new JsonBinding<>(Stored.class).read(text).toCheckpoint();
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  private record Header(String format) {}

  /** The fields of format 1. Older releases omit the cluster incarnation. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  private record Stored(
      String cluster,
      @Nullable String clusterIncarnation,
      String keyspace,
      @Range(min = 0, max = Integer.MAX_VALUE) long incarnation,
      String options,
      @Range(min = 0) long fileBytes,
      String headSha256,
      String tailSha256,
      @Range(min = 0) long offset,
      @Range(min = 0) long line,
      @Range(min = 0) long loaded,
      @Range(min = 0) long superseded,
      @Range(min = 0) long rejected) {
    Checkpoint toCheckpoint() {
      long parsedIncarnation =
          clusterIncarnation == null
              ? ClusterIncarnation.UNKNOWN
              : HexFormat.fromHexDigitsToLong(clusterIncarnation);
      return new Checkpoint(
          new Target(cluster, parsedIncarnation, keyspace, (int) incarnation, options),
          new Fingerprint(fileBytes, headSha256, tailSha256),
          new LoadProgress(new Position(offset, line), loaded, superseded, rejected));
    }
  }
}
