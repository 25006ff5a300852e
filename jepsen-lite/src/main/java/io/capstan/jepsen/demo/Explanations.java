package io.capstan.jepsen.demo;

import io.capstan.jepsen.demo.Result.Verdict;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Explanations of the demo's results. Each is included only if its behavior was observed. */
final class Explanations {
  private final Stage stage;
  private final Summary summary;
  private final List<String> lines = new ArrayList<>();

  private Explanations(Stage stage, Summary summary) {
    this.stage = stage;
    this.summary = summary;
  }

  static List<String> of(Stage stage, Summary summary) {
    var explanations = new Explanations(stage, summary);
    if (summary.contradictions().isEmpty()) {
      switch (stage) {
        case TOGETHER -> explanations.together();
        case CUT_OFF -> explanations.cutOff();
        case OTHERS -> explanations.others();
        case HEALED -> {}
      }
    }
    return explanations.lines;
  }

  private void together() {
    explain(
        served(DemoRequest.STRONG_PUT, DemoRequest.STRONG_GET_STRONG),
        "A STRONG put is on disk on a majority; for a STRONG get, a majority confirms the leader.");
    explain(
        served(DemoRequest.PUT_ONE, DemoRequest.PUT_MAJORITY, DemoRequest.PUT_ALL),
        "ONE, MAJORITY and ALL say how many replicas an EVENTUAL put or get waits for.");
  }

  private void cutOff() {
    explain(
        notServed(DemoRequest.STRONG_PUT, DemoRequest.STRONG_GET_STRONG),
        "Consistent, not available: the isolated old leader serves neither STRONG puts nor gets.");
    explain(
        verdict(DemoRequest.STRONG_PUT).equals(Optional.of(Verdict.UNKNOWN)),
        "Its STRONG put is unknown, not refused: it was sent, and may still be committed later.");
    explain(
        served(DemoRequest.STRONG_GET_SESSION, DemoRequest.STRONG_GET_EVENTUAL),
        "It still serves SESSION gets (this session has seen nothing newer) and EVENTUAL gets"
            + " locally.");
    explain(
        notServed(DemoRequest.STRONG_GET_CARRIED),
        "A session that has seen the majority's put is refused rather than shown older rows.");
    explain(
        served(DemoRequest.PUT_ONE, DemoRequest.GET_ONE),
        "Available, not consistent: at ONE it serves EVENTUAL puts and gets on its own.");
    explain(
        notServed(DemoRequest.PUT_MAJORITY, DemoRequest.GET_MAJORITY),
        "At MAJORITY it does not: each request chooses how many replicas to wait for.");
  }

  private void others() {
    explain(
        served(DemoRequest.STRONG_PUT, DemoRequest.STRONG_GET_STRONG, DemoRequest.PUT_MAJORITY),
        "The majority stays available: it elects a leader and serves everything except ALL.");
  }

  private void explain(boolean observed, String line) {
    if (observed) {
      lines.add(line);
    }
  }

  private boolean served(DemoRequest... requests) {
    return Arrays.stream(requests).allMatch(q -> verdict(q).equals(Optional.of(Verdict.OK)));
  }

  private boolean notServed(DemoRequest... requests) {
    return Arrays.stream(requests).noneMatch(this::served)
        && Arrays.stream(requests).allMatch(q -> verdict(q).isPresent());
  }

  private Optional<Verdict> verdict(DemoRequest request) {
    return summary.last(stage, request).map(RequestObservation::verdict);
  }
}
