package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import java.time.temporal.ChronoUnit;
import java.util.List;

/** The section that shows the run's plan and how to replay it. */
final class PlanSection {
  private final Markup html;
  private final RunResult result;
  private final String replay;

  PlanSection(Markup html, RunResult result, String replay) {
    this.html = html;
    this.result = result;
    this.replay = replay;
  }

  void write() {
    html.open("section", "id", "plan").element("h2", "Plan and seed");
    html.element("p", "To replay this run (process and network timing will differ):");
    html.open("pre").element("code", replay).close();
    writeFacts();
    if (!result.plan().steps().isEmpty()) {
      writeSteps();
    }
    html.close().line();
  }

  private void writeFacts() {
    Plan plan = result.plan();
    html.open("dl");
    writeFact("seed", String.valueOf(plan.seed()));
    writeFact("target", plan.target());
    writeFact("network", plan.backend());
    writeFact("workload", plan.workload());
    writeFact("lanes", String.join(", ", plan.lanes()));
    writeFact("nodes", plan.nodes() + ": " + String.join(", ", result.nodes()));
    plan.regions().ifPresent(layout -> writeFact("regions", layout.toString()));
    writeFact("processes per lane", Numbers.count(plan.processes()));
    writeFact("requests per second per lane", "at most " + Numbers.count(plan.ratePerLane()));
    writeFact("length", Numbers.duration(plan.length()));
    writeFact("begun", result.begun().truncatedTo(ChronoUnit.SECONDS).toString());
    writeFact("version", result.version());
    html.close();
  }

  private void writeFact(String name, String value) {
    html.open("div").element("dt", name).element("dd", value).close();
  }

  private void writeSteps() {
    List<String> headings = List.of("fault", "from", "for", "on");
    String caption = "Fault schedule, relative to the first request";
    try (HtmlTable table = new HtmlTable(html, "table.steps", caption, headings)) {
      for (Plan.Step step : result.plan().steps()) {
        String on =
            step.on().isEmpty()
                ? "chosen at random or by leadership"
                : String.join(", ", step.on());
        table.row(
            PlainText.abbreviate(step.fault()),
            Numbers.duration(step.at()),
            Numbers.duration(step.length()),
            on);
      }
    }
  }
}
