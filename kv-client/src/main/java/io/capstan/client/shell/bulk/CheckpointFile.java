package io.capstan.client.shell.bulk;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.Checkpoint.Target;
import io.capstan.client.shell.output.Json;
import io.capstan.session.ClusterIncarnation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;

/**
 * A file that stores a checkpoint as one JSON object. Each update is synced to disk and then
 * atomically renamed into place.
 *
 * <p>Thread safety: confined to one thread.
 */
record CheckpointFile(Path path) {
  private static final String FORMAT = "1";
  private static final String CLUSTER_INCARNATION = "cluster_incarnation";
  private static final String SUFFIX = ".capstan-load";
  private static final JsonFactory FACTORY = new JsonFactory();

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

  /**
   * Returns the checkpoint, or empty if there is none. Throws a usage error if the file is invalid.
   */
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
    Path fresh = path.resolveSibling(path.getFileName() + ".new");
    byte[] bytes = text(checkpoint).getBytes(StandardCharsets.UTF_8);
    try (FileChannel file =
        FileChannel.open(
            fresh,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      ByteBuffer left = ByteBuffer.wrap(bytes);
      while (left.hasRemaining()) {
        file.write(left);
      }
      file.force(true);
    }
    Files.move(fresh, path, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  void remove() throws IOException {
    if (isKept()) {
      Files.deleteIfExists(path);
    }
  }

  private static String text(Checkpoint checkpoint) {
    return Json.text(
            json -> {
              json.writeStringField("format", FORMAT);
              json.writeStringField("cluster", checkpoint.target().cluster());
              json.writeStringField(
                  CLUSTER_INCARNATION,
                  HexFormat.of().toHexDigits(checkpoint.target().clusterIncarnation()));
              json.writeStringField("keyspace", checkpoint.target().keyspace());
              json.writeNumberField("incarnation", checkpoint.target().incarnation());
              json.writeStringField("options", checkpoint.target().options());
              json.writeNumberField("file_bytes", checkpoint.file().bytes());
              json.writeStringField("head_sha256", checkpoint.file().head());
              json.writeStringField("tail_sha256", checkpoint.file().tail());
              json.writeNumberField("offset", checkpoint.progress().acknowledged().offset());
              json.writeNumberField("line", checkpoint.progress().acknowledged().line());
              json.writeNumberField("loaded", checkpoint.progress().loaded());
              json.writeNumberField("superseded", checkpoint.progress().superseded());
              json.writeNumberField("rejected", checkpoint.progress().rejected());
            })
        + "\n";
  }

  private static Checkpoint parse(String text) throws IOException {
    Map<String, String> fields = fields(text);
    if (!FORMAT.equals(fields.get("format"))) {
      throw new IllegalArgumentException("its format is not " + FORMAT);
    }
    return new Checkpoint(
        new Target(
            string(fields, "cluster"),
            clusterIncarnation(fields),
            string(fields, "keyspace"),
            (int) number(fields, "incarnation"),
            string(fields, "options")),
        new Fingerprint(
            number(fields, "file_bytes"),
            string(fields, "head_sha256"),
            string(fields, "tail_sha256")),
        new LoadProgress(
            new Position(number(fields, "offset"), number(fields, "line")),
            number(fields, "loaded"),
            number(fields, "superseded"),
            number(fields, "rejected")));
  }

  /** Returns the cluster incarnation, or unknown if the release that wrote the file omitted it. */
  private static long clusterIncarnation(Map<String, String> fields) {
    String digits = fields.get(CLUSTER_INCARNATION);
    return digits == null ? ClusterIncarnation.UNKNOWN : HexFormat.fromHexDigitsToLong(digits);
  }

  private static Map<String, String> fields(String text) throws IOException {
    Map<String, String> fields = new HashMap<>();
    try (JsonParser parser = FACTORY.createParser(text)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new IllegalArgumentException("it is not a JSON object");
      }
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String name = parser.currentName();
        parser.nextToken();
        fields.put(name, parser.getText());
      }
    }
    return fields;
  }

  private static String string(Map<String, String> fields, String name) {
    String value = fields.get(name);
    if (value == null) {
      throw new IllegalArgumentException("it has no \"" + name + "\"");
    }
    return value;
  }

  private static long number(Map<String, String> fields, String name) {
    long value = Long.parseLong(string(fields, name));
    if (value < 0) {
      throw new IllegalArgumentException("its \"" + name + "\" is negative");
    }
    return value;
  }
}
