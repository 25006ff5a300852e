package io.capstan.client.shell.local;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Startup;
import io.capstan.client.shell.Terminal;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Threads;
import io.capstan.transport.PlaintextChannels;
import io.capstan.transport.UnusedPorts;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The training run from which the JVM writes a class-data archive (an AOT cache on Java 25).
 *
 * <p>It forms a cluster on loopback and runs common requests and commands against it, all in this
 * process, so that one archive serves both nodes and commands. Run it in an empty directory and
 * with an empty environment. The exit code is 0 if every step succeeded.
 */
public final class ArchiveTraining {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final int AOT_CACHE_SINCE = 25;
  private static final byte[] ROW = {'k'};

  private static final List<String> COMMANDS =
      List.of(
          "put key value --session session",
          "get key --session session",
          "get key --level strong --receipt --json --session none",
          "incr counter --session none",
          "scan --session none",
          "del key --session none",
          "keyspace list",
          "admin node list");

  private ArchiveTraining() {}

  /** Trains and halts. A graceful shutdown would take seconds and add little to the archive. */
  public static void main(String[] arguments) {
    int code = 1;
    try {
      train();
      code = 0;
    } catch (RuntimeException e) {
      System.err.println("The training run failed: " + e);
    } finally {
      Runtime.getRuntime().halt(code);
    }
  }

  private static void train() {
    // Java 25 cannot cache picocli's old class files, and crashes on lambdas that mention them.
    boolean commands = Runtime.version().feature() < AOT_CACHE_SINCE;
    Startup.begin(commands ? "get" : "");
    if (commands) {
      kv("up --help"); // also waits for the startup thread
    }
    List<LocalNode> nodes = Stream.of("n1", "n2").map(ArchiveTraining::node).toList();
    nodes.forEach(node -> start(node, nodes));
    try (var channels = new PlaintextChannels(1)) {
      Readiness readiness = new Readiness(new NodeProbe(channels, NodeProbe.DEFAULT_TIMEOUT));
      require(Poll.system().until(TIMEOUT, () -> readiness.await(nodes).isEmpty()), "readiness");
    }
    String seed = nodes.get(0).address();
    useClient(seed);
    if (commands) {
      COMMANDS.forEach(command -> kv(command + " --timeout 60s --server " + seed));
    }
  }

  private static void useClient(String seed) {
    try (var client = CapstanClient.builder().seeds(seed).deadline(TIMEOUT).build()) {
      for (String name : List.of("strong", "eventual")) {
        var unusedPut = client.keyspace(name).put(ROW, ROW);
        var unusedGet = client.keyspace(name).get(ROW);
      }
    }
  }

  private static LocalNode node(String id) {
    return new LocalNode(
        id, LocalNode.HOST, UnusedPorts.one(), UnusedPorts.one(), UnusedPorts.one());
  }

  /** Starts a node and waits until it listens, because concurrent starts race to set up logging. */
  private static void start(LocalNode node, List<LocalNode> all) {
    String[] arguments = {
      "--node-id=" + node.id(),
      "--directory=" + node.id(),
      "--cluster-id=training",
      "--initial-nodes=" + NodeSettings.members(all, LocalNode::address),
      "--listen=" + node.host(),
      "--port=" + node.clientPort(),
      "--raft-port=" + node.raftPort(),
      "--admin-port=" + node.adminPort(),
    };
    var unused = Threads.start(node.id(), () -> serve(arguments));
    require(Poll.system().until(TIMEOUT, () -> Ports.isListening(node)), "start of " + node.id());
  }

  /** Runs the server by reflection: it is on the class path, but not a compile dependency. */
  private static void serve(String[] arguments) {
    try {
      Class.forName(ServerCommand.MAIN)
          .getMethod("main", String[].class)
          .invoke(null, (Object) arguments);
    } catch (ReflectiveOperationException e) {
      System.err.println("The training run cannot start a node: " + e);
      Runtime.getRuntime().halt(1);
    }
  }

  private static void kv(String line) {
    require(Kv.run(Terminal.system(), line.split(" ", -1)) == 0, "kv " + line);
  }

  private static void require(boolean succeeded, String step) {
    if (!succeeded) {
      throw new IllegalStateException(step + " did not succeed");
    }
  }
}
