package io.capstan.server.replication.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.server.files.FileOps;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether this node still has all rows of EVENTUAL keyspaces that it answered for. While it may
 * lack some it counts in no quorum (protocols.md Q5).
 *
 * <p>A loss is noted in a file beside the rows, so that a restart changes nothing: its id in the
 * first line, what was found in the second.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Completeness {
  private static final Logger LOG = LoggerFactory.getLogger(Completeness.class);
  private static final String FILE = "eventual.lost";

  private final FileOps files;
  private final Path file;
  private volatile @Nullable Loss loss;

  /**
   * Rows that were there and are not.
   *
   * @param id by which an operator can accept this loss and no other
   * @param found what was wrong with the disk
   */
  public record Loss(String id, String found) {
    private static Loss parse(byte[] bytes) {
      String[] lines = new String(bytes, UTF_8).split("\n", 3);
      return new Loss(lines[0], lines.length > 1 ? lines[1] : "");
    }

    /** The same thing found again is not said twice. */
    private Loss with(Loss before) {
      boolean isNew = !before.found.contains(found);
      return new Loss(id, isNew ? before.found + "; " + found : before.found);
    }

    private byte[] toBytes() {
      return (id + "\n" + found + "\n").getBytes(UTF_8);
    }
  }

  private Completeness(FileOps files, Path file, @Nullable Loss loss) {
    this.files = files;
    this.file = file;
    this.loss = loss;
  }

  /** As an earlier run of the node has left it. */
  public static Completeness of(FileOps files, Path nodeDirectory) throws IOException {
    Path file = nodeDirectory.resolve(FILE);
    return new Completeness(files, file, files.read(file).map(Loss::parse).orElse(null));
  }

  /** What was lost and has not been merged from the others yet; empty: nothing. */
  public Optional<Loss> loss() {
    return Optional.ofNullable(loss);
  }

  /**
   * Notes a loss, before anything is made of what is left. With one that was noted before it is a
   * new one: who accepts a loss has seen all of it.
   */
  public synchronized void lost(String found, RandomGenerator random) throws IOException {
    Loss before = loss;
    Loss noted = new Loss("%08x".formatted(random.nextInt()), found.replace('\n', ' '));
    if (before != null) {
      noted = noted.with(before);
    }
    files.writeAtomically(file, noted.toBytes());
    loss = noted;
    LOG.error(
        "This node has lost rows of EVENTUAL keyspaces that it had answered for: {}. It counts in"
            + " no quorum until it has merged them from the other replicas",
        found);
  }

  /** Has the node count again, unless it has lost more since; answers whether it counts. */
  synchronized boolean regained(Loss merged) throws IOException {
    boolean isAll = merged.equals(loss);
    if (isAll) {
      regained();
    }
    return isAll;
  }

  /** From now on the node counts again. */
  public synchronized void regained() throws IOException {
    files.delete(file);
    loss = null;
  }
}
