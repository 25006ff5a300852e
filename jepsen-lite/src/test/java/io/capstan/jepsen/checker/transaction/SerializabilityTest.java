package io.capstan.jepsen.checker.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SerializabilityTest {
  private static final int UNIQUE = Integer.MAX_VALUE;
  private static final Bounds BOUNDS = Bounds.defaults(() -> 0);

  /** Transactions run one after another. A prefix gives an outcome other than OK. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "G0 | [append x 1] [append y 1]; [append x 2] [append y 2]; [r x [1 2]] [r y [2 1]]",
        "G1a | FAIL [append x 1]; [r x [1]]",
        "G1b | [append x 1] [append x 2]; [r x [1]]",
        "G1c | [append x 1] [r y [1]]; [append y 1] [r x [1]]",
        "G-single | [append x 1] [append y 1]; [r x [1]] [r y []]",
        "G-single | INFO [append x 1] [append y 1]; [r x [1]] [r y []]",
        "G2 | [r x []] [append y 1]; [r y []] [append x 1]",
        "G0-realtime | [append x 1]; [append x 2]; [r x [2 1]]",
        "G1c-realtime | [r x [1]]; [append x 1]",
        "G-single-realtime | [append x 1]; [r y []]; [r x nil]",
        "internal | [append x 1] [r x []]",
        "internal | [r x [1]] [append x 1]",
        "duplicate-elements | [append x 1]; [r x [1 1]]",
        "garbage-read | [append x 1]; [r x [7]]",
        "incompatible-order | [append x 1]; [append x 2]; [r x [1]]; [r x [2]]",
        "none | INFO [append x 1]; [r x []]; [r x [1]]",
        "none | FAIL [append x 1]; [append x 1]; [r x [1]]",
        "G1a | [append x 1]; [append x 1]; FAIL [append x 2]; [r x [1 1 2]]",
        "G-single-realtime | [w x nil] [w y 1]; [r y nil]",
        "no-serial-order | [append x 1]; [append x 1] [append y 1]; [r x []] [r y [1]]",
        "G2 | [r x nil] [w y 1]; [r y nil] [w x 1]",
        "G-single-realtime | [w x 1]; [w x 2]; [r x 1]",
        "no-serial-order | INFO [w x 1] [w y 1]; INFO [w x 2] [w y 2]; [r x 1] [r y 2]",
      })
  void eachAnomalyGetsItsName(String type, String transactions) {
    List<Event> events = new ArrayList<>();
    for (String text : transactions.split("; ", -1)) {
      int steps = text.indexOf('[');
      Event invoke = invoke(0, text.substring(steps));
      events.add(invoke);
      events.add(
          invoke.end(
              steps == 0 ? Event.Type.OK : Event.Type.valueOf(text.substring(0, steps - 1)),
              0,
              invoke.value()));
    }
    DataModel model = model(transactions.contains("append"));
    assertEquals(type, firstType(model, true, events));
    assertEquals(type.endsWith("realtime") ? "none" : type, firstType(model, false, events));
  }

  @Test
  void twoAntiDependenciesAndRealTimeAreG2Realtime() {
    Event slow = invoke(0, "[r x []] [append y 1]");
    Event writer = invoke(1, "[append x 1]");
    Event reader = invoke(1, "[r y []]");
    assertEquals(
        "G2-realtime",
        firstType(
            DataModel.LISTS,
            true,
            List.of(slow, writer, ok(writer), reader, ok(reader), ok(slow))));
  }

  @Test
  void aSearchThatReachesItsLimitIsUnknown() {
    History history =
        new SimulatedDatabase(new SimulatedDatabase.Shape(false, 50, 5, 3, UNIQUE, 0), 1).run();
    assertEquals(
        Verdict.Kind.UNKNOWN,
        new Serializability(model(false), true)
            .check(history, BOUNDS.withStepLimit(5))
            .verdict()
            .kind());
  }

  @Test
  void aLongChainOfWaitingTransactionsTakesLinearlyManySteps() {
    int length = 2_000;
    List<String> steps = new ArrayList<>(List.of("[w x 1]", "[w x 2]", "[w y 0]"));
    for (int i = 0; i < length; i++) {
      steps.add("[r y %d] [w y %d]".formatted(i, i + 1));
    }
    steps.add("[r y %d] [r x 1]".formatted(length));
    Verdict verdict =
        new Serializability(model(false), false)
            .check(serial(steps), BOUNDS.withStepLimit(10L * length))
            .verdict();
    assertTrue(verdict.isValid(), verdict.reason());
  }

  @ParameterizedTest
  @CsvSource({
    "[append %d 1], [r 0 [1 1]], VALID",
    "[append %d 1], [r 7 []], INVALID",
    "[append %d 1], [r 0 [1]], INVALID",
    "[append %d 1] [r shared []], [r 7 []], INVALID",
    "[append %d 1] [r shared []], [r 0 [1]], INVALID",
    "[append %d 1] [r shared []], [r 0 [1 1]], UNKNOWN"
  })
  void aRepeatedValueNeedsASearchOnlyOfConnectedKeys(String write, String read, Verdict.Kind kind) {
    List<String> steps = new ArrayList<>(List.of("[append 0 1]"));
    for (int key = 0; key < 100; key++) {
      steps.add(write.formatted(key));
    }
    steps.add(read);
    assertEquals(
        kind,
        new Serializability(DataModel.LISTS, true)
            .check(serial(steps), BOUNDS.withStepLimit(10))
            .verdict()
            .kind());
  }

  @Test
  void theSearchOfALongListStopsAtTheMemoryLimit() {
    String element = "a".repeat(10_000);
    String append = "[append x " + element + "]";
    History history = serial(List.of(append, append, "[r x [" + element + " " + element + "]]"));
    Bounds small = new Bounds(1_000, 1_000, BOUNDS.ticker(), BOUNDS.time());
    Verdict verdict = Serializability.checkEachList(history, small).get(0).verdict();
    assertTrue(verdict.reason().contains("words of memory"), verdict.reason());
  }

  @Test
  void verdictsMatchABruteForceSearch() {
    compareWithBruteForce(1_000);
  }

  @Test
  @Tag("slow")
  void verdictsMatchABruteForceSearchOnManySeeds() {
    compareWithBruteForce(30_000);
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource({"true,10,0", "true,5000,0", "true,5000,0.001", "false,50,0", "false,50,0.001"})
  void aHundredThousandTransactionsGetAVerdict(boolean lists, int clients, double bugRate) {
    History history =
        new SimulatedDatabase(
                new SimulatedDatabase.Shape(lists, 100_000, clients, 10, UNIQUE, bugRate), 1)
            .run();
    TransactionFindings found =
        new Serializability(model(lists), true).check(history, BOUNDS.withStepLimit(20_000_000));
    assertEquals(bugRate == 0 ? Verdict.Kind.VALID : Verdict.Kind.INVALID, found.verdict().kind());
    found
        .anomalies()
        .forEach(anomaly -> assertTrue(anomaly.cycle().size() <= 6, anomaly.headline()));
  }

  @Test
  @Tag("slow")
  void aFileOfAHundredThousandRegisterTransactionsIsSerializable(@TempDir Path directory)
      throws IOException {
    History history =
        new SimulatedDatabase(new SimulatedDatabase.Shape(false, 100_000, 50, 10, UNIQUE, 0), 1)
            .run();
    Path file =
        Files.write(
            directory.resolve("history.edn"),
            history.events().stream()
                .map(event ->
                    "{:type :%s :process %d :value %s}"
                        .formatted(event.type(), event.process(), event.value()))
                .toList());
    Shell shell = new Shell();
    assertEquals(
        0,
        shell.run("jepsen", "analyze", file, "--consistency=serializable", "--time=10m"),
        () -> shell.out() + shell.err());
  }

  private static void compareWithBruteForce(int seeds) {
    int valid = 0;
    for (int seed = 0; seed < seeds; seed++) {
      var shape =
          new SimulatedDatabase.Shape(
              seed % 2 == 0,
              3 + seed % 5,
              1 + seed % 7,
              1 + seed % 3,
              seed % 11 < 4 ? 2 + seed % 11 : UNIQUE,
              0.3);
      History history = new SimulatedDatabase(shape, seed).run();
      DataModel model = model(shape.lists());
      List<Txn> txns =
          new TxnParser(model).parse(history).stream().filter(txn -> !txn.failed()).toList();
      for (boolean strict : List.of(true, false)) {
        boolean expected = hasOrder(txns, Map.of(), new DatabaseModel(model), strict);
        Verdict verdict = new Serializability(model, strict).check(history, BOUNDS).verdict();
        assertEquals(
            expected ? Verdict.Kind.VALID : Verdict.Kind.INVALID,
            verdict.kind(),
            "seed " + seed + ", strict " + strict);
        valid += expected ? 1 : 0;
      }
    }
    assertTrue(valid > seeds / 2 && valid < seeds * 3 / 2, valid + " verdicts are VALID");
  }

  private static boolean hasOrder(
      List<Txn> left, Map<String, List<String>> state, DatabaseModel spec, boolean strict) {
    for (Txn next : left) {
      Map<String, List<String>> after = spec.step(state, next.steps());
      if (after != null
          && !(strict && left.stream().anyMatch(other -> other.finish() < next.start()))
          && hasOrder(
              left.stream().filter(other -> other.id() != next.id()).toList(),
              after,
              spec,
              strict)) {
        return true;
      }
    }
    return left.stream().allMatch(txn -> txn.operation().unknown());
  }

  private static DataModel model(boolean lists) {
    return lists ? DataModel.LISTS : DataModel.registers("nil");
  }

  private static String firstType(DataModel model, boolean strict, List<Event> events) {
    return new Serializability(model, strict)
        .check(History.recorded(events), BOUNDS).anomalies().stream()
            .map(Anomaly::type)
            .findFirst()
            .orElse("none");
  }

  private static History serial(List<String> transactions) {
    return History.recorded(
        transactions.stream()
            .map(steps -> invoke(0, steps))
            .flatMap(invoke -> Stream.of(invoke, ok(invoke)))
            .toList());
  }

  private static Event invoke(int process, String steps) {
    return new Event(Event.Type.INVOKE, process, 0, "", "", "txn", "", "[" + steps + "]");
  }

  private static Event ok(Event invoke) {
    return invoke.end(Event.Type.OK, 0, invoke.value());
  }
}
