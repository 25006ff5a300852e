package io.capstan.jepsen.demo;

import static io.capstan.jepsen.demo.Observations.failed;
import static io.capstan.jepsen.demo.Observations.read;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TradeOffTableTest {
  private static final DemoRequest GET = DemoRequest.STRONG_GET_EVENTUAL;

  @Test
  void observedStalenessIsShownApartFromTheGuarantee() {
    assertEquals(
        "get at level EVENTUAL|1.0 ms|0 of 2|no staleness bound|-|-",
        row(measured(GET, 1, Duration.ZERO, Duration.ZERO)));
    assertEquals(
        "get at level EVENTUAL|42 ms|50%, up to 21 ms|no staleness bound|-|-",
        row(measured(GET, 42, Duration.ZERO, Duration.ofMillis(21))));
  }

  @Test
  void aGetInThePartitionIsStaleOnlyAfterANewerPutWasAcknowledged() {
    Observation put = read(Stage.OTHERS, DemoRequest.STRONG_PUT, "", "n2");
    Observation old = read(Stage.CUT_OFF, GET, "$100", "n1");
    Observation fresh = read(Stage.OTHERS, GET, "$300", "n2");
    assertEquals("get at level EVENTUAL|-|-|no staleness bound|ok, stale|ok", row(put, old, fresh));
    assertEquals("get at level EVENTUAL|-|-|no staleness bound|ok|ok", row(old, put, fresh));
  }

  @Test
  void roundTripsAreToTheLeaderOrElseToTheNearestRegion() {
    assertEquals("210 ms = 1.17", cell("ap", DemoRequest.STRONG_GET_STRONG));
    assertEquals("210 ms = 3.00", cell("eu", DemoRequest.STRONG_PUT));
    assertEquals("210 ms = 1.50", cell("ap", DemoRequest.PUT_MAJORITY));
  }

  private static String cell(String region, DemoRequest request) {
    return RegionalMeasurement.of(Regions.LAYOUT, region, "eu", measured(request, 210)).cell();
  }

  @Test
  void theWidestTableFits() {
    List<Observation> seen = new ArrayList<>();
    seen.add(new Placement("us", "eu", true, Duration.ofMillis(20), Duration.ofMillis(21)));
    for (DemoRequest request : DemoRequest.values()) {
      seen.add(measured(request, 999, Duration.ofMillis(999)));
      seen.add(failed(Stage.CUT_OFF, request, Failure.CORRUPT_ROW));
      seen.add(failed(Stage.OTHERS, request, Failure.CORRUPT_ROW));
    }
    List<String> lines = lines(seen);
    assertTrue(lines.get(lines.size() - 1).endsWith("UNEXPECTED  UNEXPECTED"), lines::toString);
    lines.forEach(line -> assertTrue(line.length() <= 100, line));
  }

  @Test
  void longLinesAreWrappedAtSpacesAndPathsAreKeptWhole() {
    String full = "  " + "x".repeat(96) + " y";
    assertEquals(List.of(full), Text.wrap(full));
    assertEquals(List.of(full, "      z"), Text.wrap(full + " z"));
    String path = "/p".repeat(60);
    assertEquals(
        List.of("report:", "    " + path, "    end"), Text.wrap("report: " + path + " end"));
  }

  private static Measurement measured(DemoRequest request, int millis, Duration... staleness) {
    return new Measurement(
        request, List.of(Duration.ofMillis(millis)), 0, List.of(staleness), true);
  }

  /** Returns the row of {@link #GET}, with a bar between its cells. */
  private static String row(Observation... seen) {
    return lines(List.of(seen)).stream()
        .filter(line -> line.startsWith("  " + GET.label()))
        .map(line -> line.strip().replaceAll(" {2,}", "|"))
        .findFirst()
        .orElseThrow();
  }

  private static List<String> lines(List<Observation> seen) {
    var table = new TradeOffTable(new Summary(seen));
    var bytes = new ByteArrayOutputStream();
    var out = new PrintStream(bytes, true, UTF_8);
    table.caption().forEach(out::println);
    table.table().print(out);
    return bytes.toString(UTF_8).lines().toList();
  }
}
