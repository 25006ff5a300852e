package io.capstan.client.shell;

import io.capstan.client.CapstanClient;
import io.capstan.runtime.Threads;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.KeyValueGrpc;
import io.grpc.netty.shaded.io.netty.util.internal.logging.InternalLoggerFactory;
import io.grpc.netty.shaded.io.netty.util.internal.logging.JdkLoggerFactory;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Process-wide setup that shortens a one-shot command, which spends most of its time initializing
 * libraries. It turns off features that {@code kv} never uses, and initializes the network stack on
 * a second thread while the first parses the command line.
 */
public final class Startup {
  /** Short commands that always connect to a cluster. */
  private static final Set<String> CONNECTING =
      Set.of(
          "put", "get", "del", "cas", "incr", "getset", "getdel", "touch", "set", "map", "scan",
          "outcome");

  /** A placeholder address. It is never contacted, because channels connect on their first call. */
  private static final String UNUSED_ADDRESS = "127.0.0.1:1";

  private static final CompletableFuture<Void> INITIALIZED = new CompletableFuture<>();
  private static volatile boolean started;

  /** Holds the logger, because java.util.logging forgets the level of one that is unreferenced. */
  private static final class GrpcLog {
    static final Logger LOGGER = Logger.getLogger("io.grpc");
  }

  private Startup() {}

  /** Prepares this process to run a command. Call it once, before anything else. */
  public static void begin(String command) {
    Map<Object, Object> properties = System.getProperties();
    // Closure support searches every jar for Groovy.
    properties.putIfAbsent("picocli.disable.closures", "true");
    properties.putIfAbsent("picocli.converters.excludes", "java\\.sql\\..*");
    properties.putIfAbsent("io.grpc.netty.shaded.io.netty.jfr.enabled", "false");
    properties.putIfAbsent("io.grpc.netty.shaded.io.netty.transport.noNative", "true");
    if (CONNECTING.contains(command)) {
      started = true;
      var unused = Threads.start("kv-startup", Startup::initializeNetwork);
    } else {
      silenceLibraries();
    }
  }

  /** Blocks until the startup thread ends, so that two threads never initialize one library. */
  static void await() {
    if (started) {
      INITIALIZED.join();
    }
  }

  private static void silenceLibraries() {
    // gRPC logs stack traces of failures that the command reports itself.
    GrpcLog.LOGGER.setLevel(Level.OFF);
    // Netty would otherwise find SLF4J, which starts Logback and parses its XML.
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
  }

  private static void initializeNetwork() {
    try {
      silenceLibraries();
      try (var channels = new PlaintextChannels(1);
          var unusedClient = CapstanClient.builder().seeds(UNUSED_ADDRESS).build()) {
        var unusedChannel = channels.open(UNUSED_ADDRESS);
        var unusedMethod = AdminGrpc.getGetClusterMethod();
        var unusedStream = KeyValueGrpc.getPipelineMethod();
      }
    } catch (RuntimeException | Error reportedLater) {
      // The command will hit the same problem (such as too few file descriptors) and report it.
    } finally {
      INITIALIZED.complete(null);
    }
  }
}
