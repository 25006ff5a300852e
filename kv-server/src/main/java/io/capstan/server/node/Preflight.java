package io.capstan.server.node;

import io.capstan.server.config.ConfigException;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.files.NodeDirectory;
import io.capstan.server.strong.raft.RatisInternals;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/**
 * The checks of a configuration against the machine, for every start and for {@code --check}. They
 * write nothing and take neither the directory's lock nor the node's ports, so they are safe while
 * the node is running.
 */
public final class Preflight {
  private Preflight() {}

  /**
   * Checks Ratis, the directory, the address and the certificates.
   *
   * @return the certificate problems that do not prevent a start
   */
  public static List<String> check(ServerConfig config, FileOps files) throws IOException {
    requireSupportedRatis();
    Path root = config.node().directory().toAbsolutePath();
    requireWritable(root);
    boolean hasData =
        Files.isDirectory(root)
            && NodeDirectory.verify(files, root, config.cluster().clusterId(), config.node().id());
    for (String child : List.of("logs", "raft", "strong", "eventual")) {
      requireWritable(root.resolve(child));
    }
    requireLocal(config.listen().host(), hasData);
    return config.security().tls().isPresent()
        ? Connections.of(config, List.of()).warnings()
        : List.of();
  }

  private static void requireSupportedRatis() {
    try {
      RatisInternals.requireSupported();
    } catch (IOException e) {
      throw new ConfigException(String.valueOf(e.getMessage()), e); // a restart would not help
    }
  }

  private static void requireWritable(Path directory) throws IOException {
    Path existing = directory;
    while (!Files.exists(existing, LinkOption.NOFOLLOW_LINKS) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    String problem = "Cannot use the directory %s: %s ".formatted(directory, existing);
    if (Files.notExists(existing)) {
      // The target may be on a volume that is not mounted yet.
      throw new IOException(problem + "is a broken symbolic link. Mount or create its target.");
    }
    if (!Files.isDirectory(existing)) {
      throw new ConfigException(problem + "is not a directory. Correct the setting directory.");
    }
    if (!Files.isWritable(existing) || !Files.isExecutable(existing)) {
      requireNoIoError(directory);
      throw new ConfigException(
          problem
              + "is not writable for the user %s. Check its owner and permissions, and that it is not mounted read-only."
                  .formatted(System.getProperty("user.name")));
    }
  }

  /** Throws the error, possibly transient, that made a directory look missing or unwritable. */
  private static void requireNoIoError(Path directory) throws IOException {
    try {
      var unused = Files.getLastModifiedTime(directory);
    } catch (NoSuchFileException | AccessDeniedException expected) {
      // The caller reports these.
    }
  }

  private static void requireLocal(String host, boolean hasData) {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.bind(new InetSocketAddress(InetAddress.getByName(host), 0));
    } catch (UnknownHostException e) {
      throw unresolved(host, e, hasData);
    } catch (IOException e) {
      String message =
          "listen is %s, which is not an address of this machine (%s). Correct it; a public or NAT address belongs in advertise."
              .formatted(host, e.getMessage());
      // A node that has run before may be starting ahead of its network interface.
      throw hasData ? ConfigException.ofTransient(message, e) : new ConfigException(message, e);
    }
  }

  /**
   * Returns the error for a failed lookup, which is transient if no name server answered, or if the
   * node has run before and its record may be yet to appear.
   */
  public static ConfigException unresolved(String host, UnknownHostException e, boolean hasData) {
    String reason = String.valueOf(e.getMessage());
    String message =
        "listen is %s, which cannot be resolved (%s). Give a name or IP address of this machine."
            .formatted(host, reason);
    // The texts of EAI_AGAIN in glibc and musl.
    return hasData || reason.contains("Temporary failure") || reason.contains("Try again")
        ? ConfigException.ofTransient(message, e)
        : new ConfigException(message, e);
  }
}
