package io.capstan.client.shell.local;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The command line that runs one node.
 *
 * @param feature the Java feature release, 17 or later
 * @param archive the JVM options that select a class-data archive, if any
 * @param detach the command prefix that detaches the node from this terminal, if any
 */
public record ServerCommand(
    Path java,
    int feature,
    String classPath,
    int processors,
    List<String> archive,
    List<String> detach) {

  public static final String MAIN = "io.capstan.server.Main";
  private static final int FEW_PROCESSORS = 2;
  private static final int UNSAFE_SWITCH_SINCE = 24;

  public ServerCommand {
    archive = List.copyOf(archive);
    detach = List.copyOf(detach);
  }

  /** Returns a command that uses this process's JVM and class path. */
  static ServerCommand ofThisProcess(Map<String, String> environment) {
    return new ServerCommand(
        Path.of(System.getProperty("java.home"), "bin", "java"),
        Runtime.version().feature(),
        System.getProperty("java.class.path"),
        Runtime.getRuntime().availableProcessors(),
        ClassArchive.inheritedOptions(),
        Detacher.find(environment));
  }

  List<String> line(Path configuration, String heap, String... options) {
    List<String> line = new ArrayList<>(detach);
    line.add(java.toString());
    // The young generation is a share of the initial heap, and grows only in a full collection.
    line.add("-Xms" + heap);
    line.add("-Xmx" + heap);
    if (processors <= FEW_PROCESSORS) {
      line.addAll(SharedCpuOptions.switches());
    }
    line.addAll(List.of(options));
    return withMain(line, MAIN, configuration);
  }

  /** Returns the command line of a background process other than a node. */
  List<String> toolLine(String main, Path configuration) {
    List<String> line = new ArrayList<>(detach);
    line.addAll(
        List.of(
            java.toString(), "-Xms32m", "-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    return withMain(line, main, configuration);
  }

  private List<String> withMain(List<String> line, String main, Path configuration) {
    line.addAll(archive);
    line.addAll(requiredOptions(feature));
    line.addAll(List.of("-cp", classPath, main, "--config", configuration.toString()));
    return line;
  }

  /** Returns the JVM options that every server process needs on the given Java feature release. */
  public static List<String> requiredOptions(int feature) {
    List<String> options =
        new ArrayList<>(
            List.of("-XX:+ExitOnOutOfMemoryError", "--enable-native-access=ALL-UNNAMED"));
    if (feature >= UNSAFE_SWITCH_SINCE) {
      options.add("--sun-misc-unsafe-memory-access=allow");
    }
    return options;
  }
}
