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
        "In accounts, a put or a get at level STRONG needs the leader and one follower.");
    explain(
        served(DemoRequest.PUT_ONE, DemoRequest.PUT_MAJORITY, DemoRequest.PUT_ALL),
        "In carts, the quorum says how many replicas a put or get waits for.");
  }

  private void cutOff() {
    explain(
        notServed(DemoRequest.STRONG_PUT, DemoRequest.STRONG_GET_STRONG),
        "Consistent, not available: the isolated region serves no put to accounts and no STRONG get.");
    explain(
        verdict(DemoRequest.STRONG_PUT).equals(Optional.of(Verdict.UNKNOWN)),
        "Its put to accounts is unknown, not refused: it was sent, and may still be committed later.");
    explain(
        served(DemoRequest.STRONG_GET_SESSION, DemoRequest.STRONG_GET_EVENTUAL),
        "It serves gets at levels SESSION and EVENTUAL from its own replica, which is stale.");
    explain(
        notServed(DemoRequest.STRONG_GET_CARRIED),
        "A session that has seen the other side's put is refused rather than shown an older row.");
    explain(
        served(
            DemoRequest.PUT_ONE, DemoRequest.GET_ONE, DemoRequest.PUT_LOCAL, DemoRequest.GET_LOCAL),
        "Available, not consistent: at ONE and LOCAL_MAJORITY, the isolated region serves carts alone.");
    explain(
        notServed(DemoRequest.PUT_MAJORITY, DemoRequest.GET_MAJORITY),
        "At quorum MAJORITY it does not: each request chooses how many replicas to wait for.");
  }

  private void others() {
    explain(
        served(DemoRequest.STRONG_PUT, DemoRequest.STRONG_GET_STRONG, DemoRequest.PUT_MAJORITY),
        "The other two regions elect a leader and serve every request except at ALL and EACH_MAJORITY.");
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
