package io.capstan.server.strong.raft.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.capstan.server.log.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A marker file in a group's directory that records the snapshot position from which an empty log
 * continues. An empty log without this marker is treated as having lost its entries.
 */
record LogStart(Path file) {
  /** Returns the marker of the log whose segments are in the given directory. */
  static LogStart of(Path log) {
    return new LogStart(log.resolveSibling("begins-behind"));
  }

  /** Returns the recorded position, or {@link LogPosition#NOTHING} if missing or malformed. */
  LogPosition read() throws IOException {
    if (!Files.exists(file)) {
      return LogPosition.NOTHING;
    }
    String[] parts = Files.readString(file, US_ASCII).split(" ", -1);
    try {
      return new LogPosition(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
    } catch (NumberFormatException | ArrayIndexOutOfBoundsException malformed) {
      return LogPosition.NOTHING;
    }
  }

  /** Durably records the position from which the empty log continues. */
  void write(LogPosition last) throws IOException {
    byte[] text = (last.term() + " " + last.index()).getBytes(US_ASCII);
    try (FileChannel channel =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.TRUNCATE_EXISTING)) {
      channel.write(ByteBuffer.wrap(text));
      channel.force(true);
    }
    force(file.resolveSibling("."));
  }

  /** Syncs a directory, so that file creations and deletions in it survive a power loss. */
  static void force(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
