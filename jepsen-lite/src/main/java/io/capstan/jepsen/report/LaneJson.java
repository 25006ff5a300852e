package io.capstan.jepsen.report;

import static org.junit.jupiter.api.Assertions.fail;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.run.Retries;
import io.capstan.jepsen.checker.run.ServiceStats;
import io.capstan.jepsen.checker.version.Staleness;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.workload.Guarantee;
import io.capstan.jepsen.workload.Lane;
import java.util.TreeMap;

/** A writer of one lane's result as a JSON object. */
final class LaneJson {
  private final LaneFacts facts;
  private final RunClock clock;

  LaneJson(LaneFacts facts, RunClock clock) {
    this.facts = facts;
    this.clock = clock;
  }

  void write(ObjectNode json) {
    putLane(json, facts.result().lane());
    ResultJson.putVerdict(json, facts.result().verdict());
    ResultJson.putVerdict(json.putObject("sufficiency"), facts.result().sufficiency());
    putCounts(json.putObject("operations"), facts.ok(), facts.fail(), facts.info());
    json.putPOJO("failures", facts.failures().counts());
    putRetries(json, facts.retries());
    var judgement = facts.result().judgement();
    ObjectNode guarantees = json.putObject("guarantees");
    new TreeMap<>(judgement.verdicts())
        .forEach((guarantee, verdict) -> {
          ObjectNode entry = guarantees.putObject(guarantee.word());
          ResultJson.putVerdict(entry.put("promised", facts.promises(guarantee)), verdict);
        });
    ObjectNode services = json.putObject("service");
    new TreeMap<>(facts.result().service())
        .forEach((name, service) -> putService(services.putObject(name), service));
    judgement.staleness().ifPresent(stale -> putStaleness(json.putObject("staleness"), stale));
    putRates(json);
    if (!judgement.anomalies().isEmpty()) {
      json.set("anomalies", new AnomalyReport(judgement.anomalies()).json());
    }
    ArrayNode keys = json.putArray("keys");
    judgement.findings().forEach(finding -> putFinding(keys.addObject(), finding));
  }

  private static void putLane(ObjectNode json, Lane lane) {
    json.put("name", lane.name())
        .put("mode", lane.mode())
        .put("reads", lane.reads())
        .putPOJO("promised", lane.promised().stream().sorted().map(Guarantee::word).toList());
    lane.stalenessMax().ifPresent(max -> json.put("staleness_max_ms", Numbers.millis(max)));
    json.put("conditional", lane.conditional())
        .put("sessions_per_key", lane.sessionsPerKey())
        .put("local_reads", lane.localReads());
  }

  private static void putRetries(ObjectNode json, Retries retries) {
    if (retries.writes() > 0) {
      json.putObject("retries")
          .put("writes", retries.writes())
          .put("ok", retries.acknowledged())
          .putPOJO("causes", retries.causes().counts());
    }
  }

  private static void putCounts(ObjectNode json, int ok, int fail, int info) {
    json.put("ok", ok).put("fail", fail).put("info", info);
  }

  private static void putService(ObjectNode json, ServiceStats service) {
    putCounts(json, service.ok(), service.fail(), service.info());
    if (service.requests() > 0) {
      json.put("availability", service.availability());
    }
    if (service.ok() > 0) {
      json.put("p50_ms", Numbers.millis(service.latency(0.5)))
          .put("p99_ms", Numbers.millis(service.latency(0.99)))
          .put("max_ms", Numbers.millis(service.latency(1)));
    }
  }

  private static void putStaleness(ObjectNode json, Staleness staleness) {
    json.put("reads", staleness.reads().size())
        .put("fresh", FreshnessCurve.countFresh(staleness.reads()))
        .put("p50_ms", Numbers.millis(staleness.quantile(0.5)))
        .put("p99_ms", Numbers.millis(staleness.quantile(0.99)))
        .put("max_ms", Numbers.millis(staleness.quantile(1)))
        .put("versions", staleness.kAtomicity());
    ArrayNode steps = json.putArray("since_ack");
    for (FreshnessCurve.Step step : FreshnessCurve.of(staleness).steps()) {
      ObjectNode entry = steps.addObject().put("from_ms", step.from().toMillis());
      if (!step.last()) {
        entry.put("until_ms", step.until().toMillis());
      }
      entry.put("reads", step.reads()).put("fresh", step.fresh());
    }
  }

  private void putRates(ObjectNode json) {
    Slots slots = Slots.of(facts.result().operations(), clock);
    ArrayNode entries = json.put("slot_ms", slots.seconds() * 1000).putArray("slots");
    for (ServiceStats slot : slots.slots()) {
      ObjectNode entry = entries.addObject();
      putCounts(entry, slot.ok(), slot.fail(), slot.info());
      if (slot.ok() > 0) {
        entry.put("p50_ms", Numbers.millis(slot.latency(0.5)));
      }
    }
  }

  private void putFinding(ObjectNode json, KeyFinding finding) {
    ResultJson.putVerdict(json.put("key", finding.key()), finding.verdict())
        .put("operations", finding.operations())
        .put("method", finding.method())
        .put("steps", finding.steps());
    if (finding.witness().isPresent()) {
      KeyFinding.Witness witness = finding.witness().get();
      json.put("failing_events", witness.failingEvents()).put("shortest", witness.shortest());
      ArrayNode conflict = json.putArray("conflict");
      witness.conflict().forEach(operation -> putOperation(conflict.addObject(), operation));
    }
  }

  private void putOperation(ObjectNode json, Operation operation) {
    json.put("event", operation.start() + 1)
        .put("process", operation.invoke().process())
        .put("node", operation.invoke().node())
        .put("operation", operation.invoke().operation())
        .put("key", operation.invoke().key())
        .put("value", operation.invoke().value())
        .put("type", Marks.word(operation.end().type()))
        .put("told", operation.end().value())
        .put("served_by", operation.end().node())
        .put("receipt", operation.end().receipt())
        .put("from_ms", millis(operation.invoke().nanos()))
        .put("until_ms", millis(operation.end().nanos()));
  }

  private double millis(long nanos) {
    return Numbers.millis(nanos - clock.originNanos());
  }
}
