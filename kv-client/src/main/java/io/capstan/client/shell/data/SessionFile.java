package io.capstan.client.shell.data;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.error.CapstanException;
import io.capstan.session.SessionToken;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A file that carries the session token from one run of {@code kv} to the next.
 *
 * <p>Concurrent runs do not lose updates: each takes a lock, merges its token with the stored one,
 * and replaces the file atomically and durably.
 */
public final class SessionFile implements SessionStore {
  private final Path path;
  private final SessionToken newSession;
  private final Terminal terminal;
  private boolean unusable;

  /** Creates a store that falls back to {@code newSession}, the cluster's empty token. */
  SessionFile(Path path, SessionToken newSession, Terminal terminal) {
    this.path = path.toAbsolutePath();
    this.newSession = newSession;
    this.terminal = terminal;
  }

  /** Returns the given file or, if that is null, the cluster's file in the state directory. */
  public static SessionFile of(Terminal terminal, ClusterView cluster, @Nullable String given) {
    SessionToken newSession = cluster.newSession();
    long fingerprint = newSession.clusterFingerprint();
    Path path =
        given != null
            ? Path.of(given)
            : terminal
                .xdgDirectory("XDG_STATE_HOME", ".local/state")
                .resolve(String.format(Locale.ROOT, "session-%016x", fingerprint));
    return new SessionFile(path, newSession, terminal);
  }

  /**
   * Returns the stored token, or an empty token if the file is missing or invalid or belongs to
   * another cluster with the same name.
   */
  @Override
  public SessionToken read() {
    SessionToken stored = stored();
    if (!isFromSameNamedCluster(stored)) {
      return stored;
    }
    terminal.say(
        "kv: earlier runs were with another cluster of the same name; a new session begins");
    return newSession;
  }

  /**
   * Returns true if the token is from another cluster with the same name, most likely a predecessor
   * that no longer exists.
   */
  private boolean isFromSameNamedCluster(SessionToken stored) {
    return newSession.isForeign(stored)
        && newSession.clusterFingerprint() == stored.clusterFingerprint();
  }

  private SessionToken stored() {
    try {
      return SessionToken.parse(Files.readAllBytes(path));
    } catch (NoSuchFileException none) {
      return newSession;
    } catch (CapstanException e) {
      return fallBackToNewSession(
          String.valueOf(e.getMessage()), "remove the file: rm '" + path + "'");
    } catch (IOException e) {
      return fallBackToNewSession(FileErrors.reason(e), "name another file with --session FILE");
    }
  }

  private SessionToken fallBackToNewSession(String reason, String remedy) {
    if (!unusable) {
      terminal.say("kv: the session file " + path + " cannot be used: " + reason);
      terminal.say("    this run uses a new session; " + remedy);
    }
    unusable = true;
    return newSession;
  }

  /**
   * Merges a token into the file. Ignores the empty token, which may not identify a cluster yet.
   */
  @Override
  public void merge(SessionToken seen) throws IOException {
    if (seen.isEmpty()) {
      return;
    }
    DurableFiles.createDirectories(path.resolveSibling(""));
    Path lockFile = path.resolveSibling(path.getFileName() + ".lock");
    try (var channel =
            FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock lock = channel.lock()) {
      SessionToken stored = stored();
      if (unusable && Files.exists(path) && Files.size(path) > 0) {
        return; // do not overwrite what may be an unrelated file
      }
      byte[] merged =
          (isFromSameNamedCluster(stored) ? newSession : stored).mergeByKeyspace(seen).toBytes();
      if (lock.isValid() && !Arrays.equals(merged, stored.toBytes())) {
        replace(merged);
        if (seen.hasUnknownFloors() && !stored.hasUnknownFloors()) {
          terminal.say(
              "kv: a transaction's outcome is unknown, so session reads now need a leader");
          terminal.say("    to start a new session: rm '" + path + "'");
        }
      }
    }
  }

  private void replace(byte[] bytes) throws IOException {
    DurableFiles.replace(path, path.resolveSibling(path.getFileName() + ".new"), bytes);
  }
}
