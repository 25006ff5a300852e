package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.workload.Guarantee;
import java.util.Comparator;
import java.util.List;

/** The section that lists the counterexample for each non-linearizable key of a lane. */
final class ConflictSection {
  /** The maximum number of keys shown with a chart and a table. The others get a plain list. */
  private static final int DETAILED_MAX = 5;

  private static final int DRAWN_MAX = 24;

  private final Markup html;
  private final RunClock clock;
  private final LaneFacts lane;

  ConflictSection(Markup html, RunClock clock, LaneFacts lane) {
    this.html = html;
    this.clock = clock;
    this.lane = lane;
  }

  void write() {
    List<KeyFinding> violations = lane.violatedKeys();
    if (violations.isEmpty()) {
      return;
    }
    html.open("div.conflicts");
    boolean promised = lane.promises(Guarantee.LINEARIZABLE);
    html.element("h3", promised ? "Failing operations" : "Conflicting operations");
    html.element(
        "p",
        Numbers.count(violations.size())
            + " of "
            + Numbers.count(lane.result().judgement().findings().size())
            + " keys are not linearizable. No order of the operations below explains the responses"
            + " that the clients received."
            + (promised ? "" : " Linearizability is not promised here."));
    for (int i = 0; i < violations.size(); i++) {
      writeKey(violations.get(i), i);
    }
    html.close().line();
  }

  private void writeKey(KeyFinding finding, int index) {
    KeyFinding.Witness witness = finding.witness().orElseThrow();
    List<Operation> conflict =
        witness.conflict().stream()
            .sorted(Comparator.comparingLong((Operation one) -> one.invoke().nanos()))
            .toList();
    html.open("details", index == 0 ? new String[] {"open", "open"} : new String[0]);
    html.open("summary").element("b", "key " + PlainText.abbreviate(finding.key()));
    html.text(": " + PlainText.abbreviate(finding.verdict().reason())).close();
    html.element(
        "p.sub",
        "The history fails at event %s%s; %s operations conflict."
            .formatted(
                Numbers.count(witness.failingEvents()),
                witness.shortest() ? "" : " or earlier",
                Numbers.count(witness.conflict().size())));
    if (index < DETAILED_MAX) {
      writeDetail(conflict);
    } else {
      html.open("ul");
      conflict.forEach(one -> html.element("li", Marks.line(one, clock)));
      html.close();
    }
    html.close().line();
  }

  private void writeDetail(List<Operation> conflict) {
    if (!conflict.isEmpty() && conflict.size() <= DRAWN_MAX) {
      html.open("figure").open("div.scroll", "tabindex", "0");
      new ConflictChart(html, clock, conflict).draw();
      html.close().close();
    }
    List<String> headings =
        List.of("event", "process", "node", "operation", "outcome", "from", "to", "receipt");
    try (HtmlTable table =
        new HtmlTable(html, "table.conflict", "Conflicting operations", headings)) {
      conflict.forEach(one -> writeOperation(table, one));
    }
  }

  private void writeOperation(HtmlTable table, Operation operation) {
    Event invoke = operation.invoke();
    Event end = operation.end();
    table.row(
        Numbers.count(operation.start() + 1L),
        String.valueOf(invoke.process()),
        PlainText.abbreviate(node(invoke.node(), end.node())),
        Marks.requestAndResponse(operation),
        Marks.word(end.type()),
        Numbers.seconds(clock.seconds(invoke.nanos())),
        Numbers.seconds(clock.seconds(end.nanos())),
        PlainText.abbreviate(end.receipt()));
  }

  private static String node(String clientNode, String servedBy) {
    boolean same = servedBy.isEmpty() || servedBy.equals(clientNode);
    return same ? clientNode : clientNode + ", served by " + servedBy;
  }
}
