package io.capstan.jepsen.cluster;

import io.capstan.client.shell.local.ClassArchive;
import io.capstan.client.shell.local.ServerCommand;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * The JVM configuration for running a server process.
 *
 * @param java the Java launcher, release 17 or later
 * @param feature the launcher's feature release number
 * @param archiving JVM options that read or write a class-data archive, which covers only classes
 *     in jars; empty if there is no archive
 * @param launcher a command prefix that execs a server's JVM; may be empty
 */
public record ServerJvm(
    Path java,
    int feature,
    String classPath,
    int heapMebibytes,
    List<String> archiving,
    List<String> launcher) {
  /** The environment variable that names the directory for the servers' class-data archives. */
  public static final String ARCHIVES_VARIABLE = "KV_SERVER_ARCHIVES";

  /** Selects Logback, because an application's test class path may have another SLF4J provider. */
  private static final List<String> LOGGING =
      List.of(
          "-Dslf4j.provider=ch.qos.logback.classic.spi.LogbackServiceProvider",
          "-Dslf4j.internal.verbosity=WARN");

  /** The property that switches off speed hooks, which nodes inherit (docs/internals/ratis.md). */
  private static final String HOOKS_OFF = "capstan.ratis.hooksOff";

  private static final int HEAP_MEBIBYTES = 320;

  public ServerJvm {
    archiving = List.copyOf(archiving);
    launcher = List.copyOf(launcher);
  }

  public ServerJvm(Path java, int feature, String classPath, int heapMebibytes) {
    this(java, feature, classPath, heapMebibytes, List.of(), List.of());
  }

  /**
   * Returns a configuration with this process's JVM and class path. Servers use the class-data
   * archive of the {@code kv} launcher. If there is none and {@link #ARCHIVES_VARIABLE} is set,
   * they use an archive in that directory, which the first call takes a few seconds to create.
   */
  public static ServerJvm ofThisProcess() {
    ServerJvm jvm =
        of(System.getProperty("java.class.path"))
            .withArchiving(ClassArchive.inheritedOptions().toArray(String[]::new));
    return jvm.archiving.isEmpty()
        ? ServerArchive.addTo(jvm, System.getenv(ARCHIVES_VARIABLE))
        : jvm;
  }

  /** Returns a configuration with this process's JVM, another class path and no archive. */
  public static ServerJvm of(String classPath) {
    return new ServerJvm(
        Path.of(System.getProperty("java.home"), "bin", "java"),
        Runtime.version().feature(),
        classPath,
        HEAP_MEBIBYTES);
  }

  ServerJvm withArchiving(String... switches) {
    return new ServerJvm(java, feature, classPath, heapMebibytes, List.of(switches), launcher);
  }

  ServerJvm withLauncher(List<String> prefix) {
    return new ServerJvm(java, feature, classPath, heapMebibytes, archiving, prefix);
  }

  public ServerJvm withHeap(int mebibytes) {
    return new ServerJvm(java, feature, classPath, mebibytes, archiving, launcher);
  }

  /** Returns a copy with the given class path and no class-data archive. */
  public ServerJvm withClasses(String path) {
    return new ServerJvm(java, feature, path, heapMebibytes, List.of(), launcher);
  }

  /** Returns a copy with a jar appended to the class path. */
  public ServerJvm with(Path jar) {
    String path = classPath + File.pathSeparator + jar;
    return new ServerJvm(java, feature, path, heapMebibytes, archiving, launcher);
  }

  List<String> command(NodePlan plan) {
    List<String> command = new ArrayList<>(launcher);
    command.addAll(archivedCommand(ServerCommand.MAIN, networkOptions(plan), plan.arguments()));
    return command;
  }

  /** Returns the command for a program that reads or writes the archive, if there is one. */
  List<String> archivedCommand(String main, List<String> options, List<String> arguments) {
    List<String> switches = new ArrayList<>(archiving);
    switches.addAll(LOGGING);
    switches.addAll(options);
    String path = archiving.isEmpty() ? classPath : String.join(File.pathSeparator, jars());
    return command(switches, path, main, arguments);
  }

  /** Returns the command for a program that uses the network as the given node does. */
  public List<String> commandBeside(NodePlan plan, String main, List<String> arguments) {
    return command(networkOptions(plan), classPath, main, arguments);
  }

  private static List<String> networkOptions(NodePlan plan) {
    return plan.systemProperties().entrySet().stream()
        .map(property -> "-D" + property.getKey() + "=" + property.getValue())
        .sorted()
        .toList();
  }

  /**
   * Returns true if the class path is {@code lib/*} of release 1 or 2, with Ratis's own transport.
   */
  public boolean usesRatisTransport() {
    return Arrays.stream(classPath.split(File.pathSeparator))
        .filter(entry -> entry.endsWith("*"))
        .flatMap(
            entry -> Stream.ofNullable(new File(entry.substring(0, entry.length() - 1)).list()))
        .flatMap(Arrays::stream)
        .anyMatch(jar -> jar.startsWith("ratis-grpc-"));
  }

  /** Returns the class path entries that are files. */
  List<String> jars() {
    return Arrays.stream(classPath.split(File.pathSeparator))
        .filter(place -> Files.isRegularFile(Path.of(place)))
        .toList();
  }

  /** Returns the command for another main class, with the same class path and base JVM options. */
  public List<String> command(String main, List<String> arguments) {
    return command(List.of(), classPath, main, arguments);
  }

  /**
   * Returns the options that limit the JVM's footprint, valid for any Java release. C2 produces the
   * fastest code, but uses minutes of the CPU time that all nodes share. It is therefore enabled
   * only for nodes with a larger heap than the default, which run for longer.
   */
  public List<String> sizing() {
    List<String> small =
        List.of("-Xmx" + heapMebibytes + "m", "-XX:+UseSerialGC", "-Dcapstan.sharedMachine=true");
    return heapMebibytes > HEAP_MEBIBYTES
        ? small
        : Stream.concat(small.stream(), Stream.of("-XX:TieredStopAtLevel=1")).toList();
  }

  private List<String> command(
      List<String> switches, String path, String main, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(java.toString());
    command.addAll(sizing());
    command.addAll(ServerCommand.requiredOptions(feature));
    command.addAll(switches);
    if (System.getProperty(HOOKS_OFF) != null) {
      command.add("-D" + HOOKS_OFF + "=" + System.getProperty(HOOKS_OFF));
    }
    command.addAll(List.of("-cp", path, main));
    command.addAll(arguments);
    return command;
  }
}
