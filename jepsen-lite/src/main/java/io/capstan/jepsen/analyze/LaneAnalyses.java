package io.capstan.jepsen.analyze;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.transaction.Anomaly;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Position;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The result of checking a history with several lanes, each of which has its own keys. */
record LaneAnalyses(Map<String, LaneResult> lanes) implements AnalysisResult {
  /** Splits a history by lane, in order of each lane's first event. */
  static Map<String, History> lanes(History history) {
    Map<String, List<Integer>> indexes = new LinkedHashMap<>();
    for (int i = 0; i < history.events().size(); i++) {
      String lane = history.events().get(i).level();
      indexes.computeIfAbsent(lane, added -> new ArrayList<>()).add(i);
    }
    Map<String, History> lanes = new LinkedHashMap<>();
    indexes.forEach((lane, own) -> lanes.put(lane, subhistory(history, own)));
    return lanes;
  }

  private static History subhistory(History history, List<Integer> indexes) {
    List<Event> events = indexes.stream().map(history.events()::get).toList();
    List<Position> positions = indexes.stream().map(history.positions()::get).toList();
    return new History(events, positions, history.clockSlackNanos());
  }

  @Override
  public Verdict verdict() {
    List<Verdict> verdicts = new ArrayList<>();
    lanes.forEach((lane, analysis) ->
        verdicts.add(
            new Verdict(
                analysis.verdict().kind(), "lane " + lane + ": " + analysis.verdict().reason())));
    return Verdict.worst(verdicts);
  }

  @Override
  public List<Anomaly> anomalies() {
    return lanes.values().stream().flatMap(lane -> lane.anomalies().stream()).toList();
  }

  @Override
  public void print(PrintStream out) {
    lanes.forEach((lane, analysis) -> {
      out.printf("lane %s: %s (%s)%n", lane, analysis.verdict().kind(), analysis.subject());
      analysis.printExceptions(out);
    });
    out.println(verdict().kind());
  }

  @Override
  public void write(JsonWriter json) {
    json.field("verdict", verdict().kind().name())
        .field("reason", verdict().reason())
        .objects(
            "lanes",
            lanes.entrySet(),
            (item, lane) -> item.field("lane", lane.getKey()).include(lane.getValue()::write));
  }
}
