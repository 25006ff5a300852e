package io.capstan.client.shell.local;

import io.capstan.client.shell.CommandFailed;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks for port availability and ownership. */
final class Ports {
  private static final int ANY_PORT = 0;
  private static final int CONNECT_MILLIS_MAX = 1000;
  private static final int FIRST_UNPRIVILEGED = 1_024;
  private static final int COMMAND_CHARS_MAX = 80;

  private Ports() {}

  /** Throws if a node's host is not a local address or one of its ports is in use. */
  static void requireFree(List<LocalNode> nodes) {
    for (LocalNode node : nodes) {
      if (!isFree(node, ANY_PORT)) {
        throw CommandFailed.usage(
            node.host() + " is not an address of this machine",
            "give another one: kv up --host ADDRESS --dir OTHER");
      }
      for (LocalNode.Port port : node.ports()) {
        if (!isFree(node, port.number())) {
          throw CommandFailed.unavailable(
              describeTaken(node, port),
              "stop that program, or choose other ports: kv up --base-port "
                  + (node.clientPort() + 1000)
                  + " --dir OTHER");
        }
      }
    }
  }

  static boolean isFree(LocalNode node, int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(node.host(), port), 1);
      return true;
    } catch (IOException taken) {
      return false;
    }
  }

  /** Returns true if the node's client port accepts connections. Far cheaper than a failed RPC. */
  static boolean isListening(LocalNode node) {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(node.host(), node.clientPort()), CONNECT_MILLIS_MAX);
      return true;
    } catch (IOException refused) {
      return false;
    }
  }

  static String describeTaken(LocalNode node, LocalNode.Port port) {
    String taken =
        "port " + port.number() + " (" + port.use() + " port of " + node.id() + ") is taken";
    String unowned = port.number() < FIRST_UNPRIVILEGED ? taken + ", or reserved for root" : taken;
    return owner(port.number()).map(who -> taken + " by " + who).orElse(unowned);
  }

  /** Describes the process listening on the port, if it is visible to this user. Linux only. */
  static Optional<String> owner(int port) {
    return listeningSocket(port).flatMap(Ports::processWith).map(Ports::describe);
  }

  private static String describe(ProcessHandle process) {
    String command = ProcFs.commandLine(process);
    String shown =
        command.length() <= COMMAND_CHARS_MAX
            ? command
            : command.substring(0, COMMAND_CHARS_MAX) + "…";
    return "process " + process.pid() + " (" + shown + ")";
  }

  /** Returns the /proc/PID/fd link target of the socket that listens on the port. */
  private static Optional<Path> listeningSocket(int port) {
    String suffix = String.format(Locale.ROOT, ":%04X", port);
    return Stream.of("/proc/net/tcp", "/proc/net/tcp6")
        .flatMap(Ports::lines)
        .map(line -> line.strip().split("\\s+"))
        .filter(field -> field.length > 9 && field[1].endsWith(suffix) && field[3].equals("0A"))
        .map(field -> Path.of("socket:[" + field[9] + "]"))
        .findFirst();
  }

  private static Stream<String> lines(String file) {
    try {
      return Files.readAllLines(Path.of(file)).stream();
    } catch (IOException notLinux) {
      return Stream.empty();
    }
  }

  private static Optional<ProcessHandle> processWith(Path socket) {
    return ProcessHandle.allProcesses()
        .filter(process -> ProcFs.openFiles(process).contains(socket))
        .findFirst();
  }
}
