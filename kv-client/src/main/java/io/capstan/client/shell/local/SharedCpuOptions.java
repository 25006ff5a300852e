package io.capstan.client.shell.local;

import java.util.ArrayList;
import java.util.List;

/** JVM options for nodes that share a small number of CPUs. */
final class SharedCpuOptions {
  /**
   * Reduces C2 inlining to shorten JIT compilation. With the default limits, three nodes on two
   * CPUs spend minutes compiling the same code. See docs/operations/sizing.md.
   *
   * <p>C2's thresholds keep their defaults. A Raft round runs only a few hundred times per second,
   * so higher thresholds would leave its code unoptimized for minutes.
   */
  private static final List<String> LESS_INLINING =
      List.of("-XX:FreqInlineSize=100", "-XX:MaxInlineLevel=5", "-XX:InlineSmallCode=500");

  /**
   * A small young generation whose survivors are promoted early. With the defaults, the serial
   * collector copies cached rows up to 15 times, in pauses that dominate tail latency.
   */
  private static final List<String> SHORT_PAUSES =
      List.of("-XX:+UseSerialGC", "-XX:NewRatio=9", "-XX:MaxTenuringThreshold=1");

  private SharedCpuOptions() {}

  /** Returns the options supported on this operating system. */
  static List<String> switches() {
    return switches(System.getProperty("os.name", ""));
  }

  static List<String> switches(String system) {
    List<String> switches = new ArrayList<>(SHORT_PAUSES);
    switches.addAll(LESS_INLINING);
    if (system.equals("Linux")) {
      switches.add("-XX:+UseTransparentHugePages");
    }
    return switches;
  }
}
