package io.capstan.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.runtime.BuildInfo;
import io.capstan.runtime.Threads;
import io.capstan.server.config.ConfigException;
import io.capstan.server.config.Fault;
import io.capstan.server.config.Help;
import io.capstan.server.config.LoadedConfig;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.node.FaultProvider;
import io.capstan.server.node.Node;
import io.capstan.server.node.Preflight;
import io.capstan.server.node.Seams;
import io.capstan.server.observability.logging.Logging;
import io.capstan.server.storage.files.NodeDirectory;
import io.capstan.server.storage.rocksdb.RocksLibrary;
import io.capstan.server.strong.raft.RatisHook;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point of the server. It reads the configuration and runs one {@link Node} until the
 * node is stopped or fails.
 *
 * <p>The exit code is 2 if the operator must correct the configuration or a file that it names, and
 * 1 for any other failure. After a graceful shutdown on a signal it is the JVM's usual 128 plus the
 * signal number (143 for SIGTERM).
 */
public final class Main {
  private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\xA0]");

  private final Map<String, String> environment;
  private final PrintStream out;
  private final PrintStream err;
  private final List<String> warnings = new ArrayList<>();
  private boolean logging;

  Main(Map<String, String> environment, PrintStream out, PrintStream err) {
    this.environment = environment;
    this.out = out;
    this.err = err;
  }

  /** Runs a node; see {@code --help}. */
  public static void main(String[] arguments) {
    List<String> words = List.of(arguments);
    PrintStream out = new PrintStream(System.out, true, UTF_8);
    if (Help.isWanted(words)) {
      out.print(Help.text());
      return;
    }
    disableNettyDiagnostics();
    System.exit(
        new Main(System.getenv(), out, new PrintStream(System.err, true, UTF_8)).run(words));
  }

  /**
   * Disables Netty's JFR events, which slow startup by loading the recorder even when unused, and
   * its leak detection, which records stack traces while serving requests.
   */
  private static void disableNettyDiagnostics() {
    for (String shaded : List.of("io.grpc.netty.shaded", "org.apache.ratis.thirdparty")) {
      System.getProperties().putIfAbsent(shaded + ".io.netty.jfr.enabled", "false");
      System.getProperties().putIfAbsent(shaded + ".io.netty.leakDetection.level", "disabled");
    }
  }

  /** Runs or checks a node, and returns the exit code. */
  int run(List<String> arguments) {
    List<String> flags = new ArrayList<>(arguments);
    boolean json = flags.removeIf("--json"::equals);
    if (flags.removeIf("--check"::equals)) {
      return print(check(flags), json);
    }
    if (json) {
      return fail(StartupFailure.MISCONFIGURED, "--json applies only to --check.");
    }
    try {
      ServerConfig config = load(flags).config();
      return start(config, prepare(config, loggedByTheNode -> {}));
    } catch (IOException | RuntimeException e) {
      StartupFailure failure = classify(e);
      return fail(failure.exitCode(), failure.message());
    }
  }

  private LoadedConfig load(List<String> flags) {
    return LoadedConfig.load(flags, environment, Path.of(""), warnings::add);
  }

  private static Seams prepare(ServerConfig config, Consumer<String> certificateWarnings)
      throws IOException {
    Seams system = Seams.system();
    Preflight.check(config, system.files()).forEach(certificateWarnings);
    return Faults.inject(config.node().faults(), system, ServiceLoader.load(FaultProvider.class));
  }

  private CheckReport check(List<String> flags) {
    List<LoadedConfig.Effective> settings = List.of();
    try {
      LoadedConfig loaded = load(flags);
      settings = loaded.settings();
      var unused = prepare(loaded.config(), warnings::add);
      return new CheckReport(settings, warnings, Optional.empty());
    } catch (IOException | RuntimeException e) {
      return new CheckReport(settings, warnings, Optional.of(classify(e)));
    }
  }

  private int print(CheckReport report, boolean json) {
    Optional<StartupFailure> failure = report.failure();
    if (json) {
      out.println(report.json());
      return failure.isPresent() ? StartupFailure.MISCONFIGURED : 0;
    }
    if (failure.isPresent()) {
      return fail(StartupFailure.MISCONFIGURED, failure.get().message());
    }
    out.println(report.table());
    printWarnings();
    out.println("The configuration is valid.");
    return 0;
  }

  private int start(ServerConfig config, Seams seams) throws IOException {
    Path directory = config.node().directory();
    Path logs = directory.resolve("logs");
    create(directory, seams);
    create(logs, seams);
    Logging.configure(config.log(), logs);
    logging = true;
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, e) -> log().error("Uncaught exception in thread {}", thread.getName(), e));
    log()
        .info("Starting Capstan {}, on Java {}", BuildInfo.current().describe(), Runtime.version());
    printWarnings();
    log().info("The data directory is {}", directory.toAbsolutePath());
    config.node().faults().forEach(Main::warnOf);
    RatisHook.switchedOff()
        .ifPresent(hooks -> log().warn("Speed hooks switched off, for tests only: {}", hooks));
    RocksLibrary.keepIn(NodeDirectory.nativeLibraries(directory));
    return serve(new Node(config, seams));
  }

  private static void create(Path directory, Seams seams) throws IOException {
    try {
      seams.files().createDirectories(directory);
    } catch (NoSuchFileException e) {
      throw new ConfigException(
          "Cannot create the directory %s: its file system does not allow that. Correct the setting directory."
              .formatted(e.getFile()),
          e);
    }
  }

  private static void warnOf(Fault fault) {
    log().warn("This node is running with the injected fault {}; use it only for tests", fault);
  }

  private int serve(Node node) throws IOException {
    try (node) {
      Runtime.getRuntime().addShutdownHook(Threads.daemon("capstan-stop", node::close));
      node.start();
      node.stopped().toCompletableFuture().get();
      return 0;
    } catch (ExecutionException e) {
      return fail(
          StartupFailure.FAILED,
          String.valueOf(e.getCause() == null ? e : e.getCause().getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 0;
    }
  }

  private static StartupFailure classify(Exception thrown) {
    StartupFailure failure = StartupFailure.of(thrown);
    if (!failure.expected()) {
      log().error("Unexpected failure during startup", thrown);
    }
    return failure;
  }

  private void printWarnings() {
    for (String warning : warnings) {
      if (logging && log().isWarnEnabled()) {
        log().warn("{}", oneLine(warning));
      } else {
        err.println("capstan: warning: " + oneLine(warning));
      }
    }
  }

  private int fail(int exitCode, String message) {
    if (logging) {
      log().error("Stopping this node: {}", message);
    } else {
      printWarnings();
    }
    err.println("capstan: " + oneLine(message));
    return exitCode;
  }

  private static String oneLine(String message) {
    return INVISIBLE
        .matcher(message)
        .replaceAll(found -> "<U+%04X>".formatted(found.group().codePointAt(0)));
  }

  /** Returns the logger. A static field would load the default log configuration at every start. */
  private static Logger log() {
    return LoggerFactory.getLogger(Main.class);
  }
}
