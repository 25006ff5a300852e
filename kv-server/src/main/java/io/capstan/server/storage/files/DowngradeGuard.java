package io.capstan.server.storage.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.error.CapstanException;
import io.capstan.protocol.Feature;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The guard that keeps a directory created by release 1 (commit 53c4fc9) eligible for a downgrade.
 *
 * <p>Release 1 halts on data that it does not understand, and can open a Raft log only if the log
 * still has its first entry. While the guard is open, the node therefore writes nothing introduced
 * since release 1 and does not truncate its logs. An operator closes the guard permanently by
 * finishing the upgrade. Thread-safe.
 */
public final class DowngradeGuard {
  private static final Logger LOG = LoggerFactory.getLogger(DowngradeGuard.class);
  private static final byte[] OPEN = "open\n".getBytes(UTF_8);
  private static final byte[] CLOSED = "closed\n".getBytes(UTF_8);

  /** Every release after release 1 creates this file before it writes anything else. */
  private static final String POST_RELEASE_1_FILE = "eventual.synced";

  // Every RocksDB store has this file, which identifies the store's other files.
  private static final String CURRENT_FILE = "CURRENT";

  private final FileOps files;
  private final NodeDirectory directory;
  private volatile boolean open;

  private DowngradeGuard(FileOps files, NodeDirectory directory, boolean open) {
    this.files = files;
    this.directory = directory;
    this.open = open;
  }

  /** Determines whether the directory can be downgraded. Call before the stores are opened. */
  public static DowngradeGuard of(FileOps files, NodeDirectory directory) throws IOException {
    Optional<byte[]> recorded = files.read(directory.downgradeMarker());
    // Record the result now, because it cannot be determined once the stores have been opened.
    if (recorded.isEmpty()) {
      recorded = Optional.of(isFromRelease1(files, directory) ? OPEN : CLOSED);
      files.writeAtomically(directory.downgradeMarker(), recorded.get());
    }
    boolean open = Arrays.equals(recorded.get(), OPEN);
    if (open) {
      LOG.info(
          "This node can still be downgraded to the release that it was upgraded from. Until kv"
              + " admin upgrade --finish is run, it does not truncate its Raft logs or use new"
              + " features");
    }
    return new DowngradeGuard(files, directory, open);
  }

  private static boolean isFromRelease1(FileOps files, NodeDirectory directory) throws IOException {
    boolean served =
        files.list(directory.eventual()).contains(CURRENT_FILE)
            || !files.list(directory.raft()).isEmpty();
    return served && !files.list(directory.root()).contains(POST_RELEASE_1_FILE);
  }

  public boolean isOpen() {
    return open;
  }

  /** Returns false if the feature would prevent a downgrade to release 1, which lacks them all. */
  public boolean allows(Feature feature) {
    return refusal(feature).isEmpty();
  }

  /** Returns the error for a feature that the guard does not allow yet, or else empty. */
  public Optional<CapstanException> refusal(Feature feature) {
    return open ? Optional.of(feature.refusal()) : Optional.empty();
  }

  /** Permanently allows the node to write data that release 1 cannot read. */
  public synchronized void close() throws IOException {
    if (open) {
      files.writeAtomically(directory.downgradeMarker(), CLOSED);
      open = false;
      LOG.info("The upgrade is finished: this node can no longer be downgraded to release 1");
    }
  }

  /** Permanently rules out a downgrade for the directory of a stopped node. */
  static void close(FileOps files, NodeDirectory directory) throws IOException {
    files.writeAtomically(directory.downgradeMarker(), CLOSED);
  }
}
