package io.capstan.client.shell.data;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Level;
import io.capstan.client.ScanRange;
import io.capstan.client.Scanner;
import io.capstan.client.Snapshot;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.Durations;
import io.capstan.runtime.Threads;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which a command reads all its pages from one snapshot. */
public final class SnapshotFlags {
  private static final Duration LIFETIME = Duration.ofHours(1);

  @Option(
      names = "--snapshot",
      description = "Reads all rows as of one instant; needs a STRONG keyspace without history.")
  private boolean snapshot;

  @Option(
      names = "--snapshot-lifetime",
      paramLabel = "TIME",
      converter = Durations.class,
      description = "Implies --snapshot, and fails after this time, up to 24h; default: 1h.")
  private @Nullable Duration lifetime;

  /** A scan, whose snapshot is released when it is closed or the process is asked to exit. */
  public record OpenScan(Scanner scanner, Runnable release) implements AutoCloseable {
    @Override
    public void close() {
      release.run();
    }
  }

  private boolean given() {
    return snapshot || lifetime != null;
  }

  /** Starts a scan, in a new snapshot if the options ask for one. */
  public OpenScan open(AsyncKeyspace rows, ScanRange range) {
    return open(rows, rows.scan(range), held -> held.scanner(rows, range, null));
  }

  /** Returns {@code latest}, or its counterpart in a new snapshot if the options ask for one. */
  OpenScan open(AsyncKeyspace rows, Scanner latest, Function<Snapshot, Scanner> inSnapshot) {
    if (!given()) {
      return new OpenScan(latest, () -> {});
    }
    if (!List.of(Level.STRONG, Level.KEYSPACE_DEFAULT).contains(rows.options().level())) {
      throw CommandFailed.usage(
          "a snapshot is always taken at level strong",
          "use --level strong, or read without a snapshot");
    }
    Snapshot held =
        Snapshot.openAsync(Objects.requireNonNullElse(lifetime, LIFETIME), List.of(rows))
            .toCompletableFuture()
            .join();
    return new OpenScan(inSnapshot.apply(held), releasingOnExit(held));
  }

  /**
   * Returns the release, which a hook runs on Ctrl-C even if the command is blocked on its output.
   */
  private static Runnable releasingOnExit(Snapshot held) {
    Thread hook = Threads.daemon("kv-release", held::close);
    Runtime.getRuntime().addShutdownHook(hook);
    return () -> {
      held.close();
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException alreadyShuttingDown) {
        // The hook has waited for the same release.
      }
    };
  }
}
