package io.capstan.jepsen.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.capstan.client.html.Markup;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.transaction.Anomaly;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The presentation of transactional anomalies as text, JSON and HTML. */
public record AnomalyReport(List<Anomaly> anomalies) {
  /** Returns lines that are safe to print to a terminal. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    for (Anomaly anomaly : anomalies) {
      lines.add(Markup.visible(anomaly.headline()));
      anomaly.details().forEach(line -> lines.add("  " + Markup.visible(line)));
    }
    return lines;
  }

  public ArrayNode json() {
    ArrayNode all = JsonNodeFactory.instance.arrayNode();
    for (Anomaly anomaly : anomalies) {
      ObjectNode json =
          all.addObject().put("type", anomaly.type()).put("summary", anomaly.summary());
      ArrayNode transactions = json.putArray("transactions");
      anomaly.transactions().forEach(one -> transaction(transactions.addObject(), one));
      ArrayNode cycle = json.putArray("cycle");
      for (Anomaly.Dependency edge : anomaly.cycle()) {
        cycle
            .addObject()
            .put("from", edge.from())
            .put("to", edge.to())
            .put("kind", edge.kind())
            .put("reason", edge.reason());
      }
    }
    return all;
  }

  private static void transaction(ObjectNode json, Anomaly.Participant one) {
    json.put("name", one.name())
        .put("line", one.line())
        .put("process", one.operation().invoke().process())
        .put("type", one.outcome());
    one.steps().forEach(json.putArray("steps")::add);
  }

  /** Returns a self-contained HTML page with a verdict and the anomalies. */
  public String page(String subject, Verdict verdict) {
    String kind = verdict.kind().name();
    Markup html = new Markup(kind + " · " + subject, Page.css());
    html.open("header." + kind.toLowerCase(Locale.ROOT)).element("p.eyebrow", subject);
    html.element("h1", kind).element("p.reason", verdict.reason()).close().open("main");
    write(html);
    return html.close().finish();
  }

  void write(Markup html) {
    for (Anomaly anomaly : anomalies) {
      html.open("div.conflicts").element("h3", anomaly.headline());
      if (!anomaly.cycle().isEmpty()) {
        html.open("figure").open("div.scroll", "tabindex", "0");
        new CycleChart(html, anomaly).draw();
        html.close()
            .element(
                "figcaption",
                "Each arrow points to a transaction that must come later, so no serial order exists.")
            .close();
      }
      html.open("ul");
      anomaly.details().forEach(line -> html.element("li", line));
      html.close().close().line();
    }
  }
}
