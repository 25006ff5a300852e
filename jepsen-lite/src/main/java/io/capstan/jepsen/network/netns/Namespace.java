package io.capstan.jepsen.network.netns;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * An anonymous network namespace, kept alive by a holder process that exits when its standard input
 * closes. The namespace, its interfaces and its rules therefore disappear when this process exits
 * for any reason, unless other processes are still in it. Thread-safe.
 */
final class Namespace implements AutoCloseable {
  private static final long END_SECONDS_MAX = 10;
  private static final String MADE = "made";
  private static final List<String> HOLDER =
      List.of("unshare", "--net", "sh", "-c", "echo " + MADE + "; exec cat");

  private final Process holder;

  private Namespace(Process holder) {
    this.holder = holder;
  }

  /**
   * Creates a namespace that contains only a loopback interface, which is down.
   *
   * @throws NamespacesUnavailableException if the namespace cannot be created
   */
  static Namespace make() {
    try {
      Process holder = Program.of(HOLDER).redirectErrorStream(true).start();
      BufferedReader lines = holder.inputReader(StandardCharsets.UTF_8);
      String firstLine = lines.readLine();
      if (!MADE.equals(firstLine)) {
        throw new NamespacesUnavailableException(String.join(" ", HOLDER) + ": " + firstLine);
      }
      return new Namespace(holder);
    } catch (IOException e) {
      throw new NamespacesUnavailableException(String.valueOf(e.getMessage()), e);
    }
  }

  /** Returns the pid of the holder process, by which system tools identify the namespace. */
  long pid() {
    return holder.pid();
  }

  /** Returns the command prefix that enters the namespace and execs the rest of the command. */
  List<String> launcher() {
    return List.of("nsenter", "--net=/proc/" + pid() + "/ns/net");
  }

  /** Runs ip(8) commands in the namespace, one per line. */
  void ip(String commands) {
    Program.feed(launcher(), List.of("ip", "-batch", "-"), commands);
  }

  /** Runs nft(8) commands in the namespace atomically. */
  void nft(String commands) {
    Program.feed(launcher(), List.of("nft", "-f", "-"), commands);
  }

  /** Terminates the holder process, which releases the namespace. */
  @Override
  public void close() {
    try {
      holder.getOutputStream().close();
      if (!holder.waitFor(END_SECONDS_MAX, TimeUnit.SECONDS)) {
        var unused = holder.destroyForcibly();
      }
    } catch (IOException | InterruptedException e) {
      var unused = holder.destroyForcibly();
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
