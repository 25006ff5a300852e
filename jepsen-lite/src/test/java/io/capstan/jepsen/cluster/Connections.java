package io.capstan.jepsen.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The TCP connections of a Linux process, read from {@code /proc/PID/fd} and {@code
 * /proc/PID/net/tcp}; see proc(5).
 *
 * @param process the process's directory in {@code /proc}
 */
public record Connections(Path process) {
  private static final Pattern SOCKET = Pattern.compile("socket:\\[([0-9]+)]");
  private static final int REMOTE = 2;
  private static final int STATE = 3;
  private static final int INODE = 9;
  private static final String ESTABLISHED = "01";

  /** Returns true if the process has an established connection to a port of 127.0.0.1. */
  public boolean isConnectedTo(int port) {
    try {
      Set<String> own = sockets();
      String remote =
          String.format(Locale.ROOT, "0100007F:%04X", port); // The address is byte-reversed.
      for (String table : List.of("net/tcp", "net/tcp6")) {
        for (String line : Files.readAllLines(process.resolve(table))) {
          String[] fields = line.strip().split("\\s+", -1);
          if (fields[REMOTE].endsWith(remote)
              && fields[STATE].equals(ESTABLISHED)
              && own.contains(fields[INODE])) {
            return true;
          }
        }
      }
      return false;
    } catch (IOException gone) {
      return false;
    }
  }

  /** Returns the inodes of the process's sockets. */
  private Set<String> sockets() throws IOException {
    Set<String> inodes = new HashSet<>();
    try (Stream<Path> open = Files.list(process.resolve("fd"))) {
      for (Path descriptor : open.toList()) {
        Matcher socket = SOCKET.matcher(target(descriptor));
        if (socket.matches()) {
          inodes.add(socket.group(1));
        }
      }
    }
    return inodes;
  }

  /** Returns the descriptor's link target, or an empty string if it has been closed. */
  private static String target(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException closed) {
      return "";
    }
  }
}
