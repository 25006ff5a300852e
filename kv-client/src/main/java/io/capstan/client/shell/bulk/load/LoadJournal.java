package io.capstan.client.shell.bulk.load;

import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.TemporaryFile;
import io.capstan.client.shell.bulk.load.LoadProgress.Fate;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of every finished record of a load, over all its runs. The journal is synced before
 * each checkpoint, and truncated to the checkpoint on resuming. It serves only the summary, so an
 * I/O error makes its counts unavailable and does not end the load. Not thread-safe.
 */
final class LoadJournal implements Closeable {
  private static final int KEYS_IN_MEMORY = 250_000;

  private final CheckpointFile checkpoint;
  private @Nullable OutcomeFile file;
  private String problem = "";
  private long expired;
  private long skipped;

  /** The counts that a checkpoint lacks. {@code stored} counts keys, and the others records. */
  record Counts(long stored, long expired, long skipped) {}

  /** Opens the journal of a load whose records start at {@code first}. */
  LoadJournal(CheckpointFile checkpoint, Position first, LoadProgress begin) {
    this.checkpoint = checkpoint;
    try {
      file =
          new OutcomeFile(
              checkpoint.isKept()
                  ? FileChannel.open(
                      checkpoint.journal(),
                      StandardOpenOption.CREATE,
                      StandardOpenOption.READ,
                      StandardOpenOption.WRITE)
                  : TemporaryFile.open());
      replay(file, first, begin);
    } catch (IOException e) {
      abandon(e);
    }
  }

  private void replay(OutcomeFile outcomes, Position first, LoadProgress begin) throws IOException {
    long line = begin.acknowledged().line(); // the journal has no line numbers
    LoadProgress replayed = LoadProgress.beginningAt(new Position(first.offset(), line));
    OutcomeFile.Cursor cursor = outcomes.read();
    while (!replayed.equals(begin)) {
      Outcome next = cursor.next();
      if (next == null) {
        throw new IOException(checkpoint.journal() + " does not cover the earlier runs");
      }
      replayed = replayed.after(new Position(next.end(), line), next.fate());
      count(next);
    }
    outcomes.truncate(begin.loaded() + begin.rejected() + skipped);
  }

  private void count(Outcome outcome) {
    expired += outcome.fate() == Fate.EXPIRED ? 1 : 0;
    skipped += outcome.fate() == Fate.SKIPPED ? 1 : 0;
  }

  void append(Outcome outcome) {
    count(outcome);
    try {
      if (file != null) {
        file.append(outcome);
      }
    } catch (IOException e) {
      abandon(e);
    }
  }

  void sync() {
    try {
      if (file != null && checkpoint.isKept()) {
        file.sync();
      }
    } catch (IOException e) {
      abandon(e);
    }
  }

  /** Returns the counts. If there are none, {@link #problem} says why. */
  Optional<Counts> counts(BooleanSupplier stop) {
    try {
      return file == null
          ? Optional.empty()
          : Optional.of(
              new Counts(new StoredKeys(KEYS_IN_MEMORY, stop).count(file), expired, skipped));
    } catch (IOException e) {
      problem = reason(e);
      return Optional.empty();
    }
  }

  String problem() {
    return problem;
  }

  /** Deletes the journal, so that a disk that it has filled has room for checkpoints again. */
  private void abandon(IOException cause) {
    problem = reason(cause);
    try {
      remove();
    } catch (IOException e) {
      // A later run compares the journal with the checkpoint before it uses it.
    }
  }

  private static String reason(IOException cause) {
    return Objects.requireNonNullElse(cause.getMessage(), cause.toString());
  }

  void remove() throws IOException {
    boolean exists = file != null && checkpoint.isKept();
    close();
    if (exists) {
      Files.deleteIfExists(checkpoint.journal());
    }
  }

  @Override
  public void close() throws IOException {
    OutcomeFile open = file;
    file = null;
    if (open != null) {
      open.close();
    }
  }
}
