package bench.report;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HookGainsTest {
  @Test
  void ratiosDivideByTheIntervalWithoutTheHookInEitherOrder() throws IOException {
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      lines.addAll(List.of(line("on", 1100), line("off", 1000), line("off", 500), line("on", 650)));
    }

    assertEquals(
        "| checksum | put, 1 in flight | 6 | 1.20 (1.10–1.30) | 1.00 (1.00–1.00) | 1.00 (1.00–1.00)"
            + " | 0.84 (0.77–0.91) | 0.84 (0.77–0.91) |",
        HookGains.table(lines).lines().toList().get(2));
  }

  @Test
  void anIdleClusterIsComparedPerSecond() throws IOException {
    String idle =
        """
        {"label":"strong","hooks":"h","side":"%s","mix":"idle","dist":"uniform","c":0,\
        "ops_s":0,"p50_us":0,"p99_us":0,"server_cpu":%s,"wakeups_s":%d}\
        """;
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      lines.addAll(List.of(idle.formatted("on", 0.09, 400), idle.formatted("off", 0.1, 500)));
    }

    assertEquals(
        "| h | idle, 0 in flight | 6 | too few | too few | too few"
            + " | 0.90 (0.90–0.90) | 0.80 (0.80–0.80) |",
        HookGains.table(lines).lines().toList().get(2));
  }

  private static String line(String side, int throughput) {
    return """
    {"label":"strong","hooks":"checksum","side":"%s","mix":"put","dist":"uniform","c":1,\
    "ops_s":%d,"p50_us":900,"p99_us":3000,"server_cpu":1.5,"wakeups_s":14000}\
    """
        .formatted(side, throughput);
  }
}
