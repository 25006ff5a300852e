package io.capstan.client.shell.local;

import java.util.ArrayList;
import java.util.List;

/** JVM switches for nodes that share a few processors with each other. */
final class SharedProcessors {
  /**
   * The second compiler inlines less, and so is done sooner: with the usual limits, three nodes on
   * two processors spend minutes on compiling the same code. See docs/performance.md.
   */
  private static final List<String> LESS_INLINING =
      List.of("-XX:FreqInlineSize=100", "-XX:MaxInlineLevel=5", "-XX:InlineSmallCode=500");

  private SharedProcessors() {}

  /** Those that the Java of this operating system knows. */
  static List<String> switches() {
    return switches(System.getProperty("os.name", ""));
  }

  static List<String> switches(String system) {
    List<String> switches = new ArrayList<>(List.of("-XX:+UseSerialGC"));
    switches.addAll(LESS_INLINING);
    if (system.equals("Linux")) {
      switches.add("-XX:+UseTransparentHugePages");
    }
    return switches;
  }
}
