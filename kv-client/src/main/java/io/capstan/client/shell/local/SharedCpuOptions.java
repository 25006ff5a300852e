package io.capstan.client.shell.local;

import java.util.ArrayList;
import java.util.List;

/** JVM options for nodes that share a small number of CPUs. */
final class SharedCpuOptions {
  /**
   * Reduces C2 inlining to shorten JIT compilation. With the default limits, three nodes on two
   * CPUs spend minutes compiling the same code. See docs/performance.md.
   */
  private static final List<String> LESS_INLINING =
      List.of("-XX:FreqInlineSize=100", "-XX:MaxInlineLevel=5", "-XX:InlineSmallCode=500");

  /**
   * About four times the usual counts before C2 compiles a method. Code that runs only at startup
   * stays below them, while code that serves requests reaches them within seconds.
   */
  private static final List<String> LATER_COMPILATION =
      List.of(
          "-XX:Tier4InvocationThreshold=20000",
          "-XX:Tier4MinInvocationThreshold=2400",
          "-XX:Tier4CompileThreshold=60000",
          "-XX:Tier4BackEdgeThreshold=160000");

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
    switches.addAll(LATER_COMPILATION);
    if (system.equals("Linux")) {
      switches.add("-XX:+UseTransparentHugePages");
    }
    return switches;
  }
}
