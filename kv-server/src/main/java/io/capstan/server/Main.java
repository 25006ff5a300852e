package io.capstan.server;

import io.capstan.runtime.Threads;
import io.capstan.server.config.ConfigException;
import io.capstan.server.config.Fault;
import io.capstan.server.config.Help;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.files.IdentityException;
import io.capstan.server.files.NodeDirectory;
import io.capstan.server.logging.Logging;
import io.capstan.server.storage.RocksLibrary;
import io.capstan.server.storage.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.ExecutionException;
import org.slf4j.LoggerFactory;

/**
 * The entry point of the server. It reads the configuration and runs one {@link Node} until the
 * node is stopped or fails.
 *
 * <p>The exit code is 1 if the node fails to start or fails later, and 2 if the configuration is
 * invalid. After a graceful shutdown on a signal it is the JVM's usual 128 plus the signal number
 * (143 for SIGTERM).
 */
public final class Main {
  private Main() {}

  /** Runs a node; see {@code --help}. */
  public static void main(String[] arguments) {
    List<String> words = List.of(arguments);
    if (Help.isWanted(words)) {
      System.out.print(Help.text());
      return;
    }
    disableNettyEvents();
    System.exit(run(words));
  }

  /** Disables Netty's JFR events, which slow startup by loading the recorder even when unused. */
  private static void disableNettyEvents() {
    for (String shaded : List.of("io.grpc.netty.shaded", "org.apache.ratis.thirdparty")) {
      System.getProperties().putIfAbsent(shaded + ".io.netty.jfr.enabled", "false");
    }
  }

  private static int run(List<String> arguments) {
    ServerConfig config;
    Seams seams;
    try {
      config = ServerConfig.load(arguments, System.getenv(), Path.of(""));
      seams =
          Faults.inject(
              config.node().faults(), Seams.system(), ServiceLoader.load(FaultProvider.class));
    } catch (ConfigException e) {
      return fail(2, String.valueOf(e.getMessage()));
    }
    try {
      Path logs = config.node().directory().resolve("logs");
      seams.files().createDirectories(config.node().directory());
      seams.files().createDirectories(logs);
      Logging.configure(config.log(), logs);
      Thread.setDefaultUncaughtExceptionHandler(Main::log);
      config.node().faults().forEach(Main::warnOf);
      RocksLibrary.keepIn(NodeDirectory.nativeLibraries(config.node().directory()));
      return serve(new Node(config, seams));
    } catch (ConfigException | IdentityException | StoreException | IOException e) {
      return fail(1, String.valueOf(e.getMessage()));
    }
  }

  private static void log(Thread thread, Throwable failure) {
    LoggerFactory.getLogger(Main.class)
        .error("Uncaught exception in thread {}", thread.getName(), failure);
  }

  private static void warnOf(Fault fault) {
    LoggerFactory.getLogger(Main.class)
        .warn("This node is running with the injected fault {}; use it only for tests", fault);
  }

  private static int serve(Node node) throws IOException {
    try (node) {
      Runtime.getRuntime().addShutdownHook(Threads.daemon("capstan-stop", node::close));
      node.start();
      node.stopped().toCompletableFuture().get();
      return 0;
    } catch (ExecutionException e) {
      return fail(1, String.valueOf(e.getCause() == null ? e : e.getCause().getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 0;
    }
  }

  private static int fail(int exitCode, String message) {
    LoggerFactory.getLogger(Main.class).error("Stopping this node: {}", message);
    System.err.println("capstan: " + message);
    return exitCode;
  }
}
