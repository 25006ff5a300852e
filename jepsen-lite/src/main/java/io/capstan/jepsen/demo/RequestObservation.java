package io.capstan.jepsen.demo;

import io.capstan.client.shell.data.ReceiptText;
import io.capstan.util.JsonWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** A request, its result and its latency. */
record RequestObservation(Scene scene, DemoRequest question, Result result, Duration took)
    implements Observation {
  @Override
  public int act() {
    return scene.stage().act();
  }

  Result.Verdict verdict() {
    return result.verdict(question.isPut());
  }

  boolean isServed() {
    return verdict() == Result.Verdict.OK;
  }

  /** Returns the receipt of the response, or empty if the request failed. */
  Optional<io.capstan.v1.Receipt> receipt() {
    return result instanceof Result.Served served
        ? Optional.of(served.receipt().served())
        : Optional.empty();
  }

  String key() {
    return scene.key(question);
  }

  /** Returns the value that a put writes or that a get returned, or empty if there is none. */
  Optional<String> value() {
    if (question.isPut()) {
      return Optional.of(scene.stage().value(question.keyspace()));
    }
    return result instanceof Result.Served served ? served.value() : Optional.empty();
  }

  /** Returns the value read, formatted for display. */
  String shown() {
    return isServed() ? shown(value()) : "nothing";
  }

  private static String shown(Optional<String> value) {
    return value.map(v -> "'" + v + "'").orElse("no row");
  }

  /** Returns the text of this request's cell in the summary table of JSON output. */
  String cell() {
    return contradiction().isEmpty() ? outcome() : outcome() + " (unexpected)";
  }

  private String outcome() {
    return result instanceof Result.Failed failed && verdict() == Result.Verdict.REFUSED
        ? verdict().word() + " " + failed.failure()
        : verdict().word();
  }

  @Override
  public String line() {
    String detail =
        result instanceof Result.Failed failed
            ? failed.summary()
            : value().map(value -> key() + "=" + value).orElse("no row " + key())
                + receipt().map(receipt -> " " + ReceiptLine.of(receipt, question)).orElse("");
    return "%s  %s  %s: %s (%s)"
        .formatted(scene.region(), question.columns(), verdict().word(), detail, Text.of(took));
  }

  @Override
  public Optional<String> contradiction() {
    String where = " from " + scene.region();
    if (result instanceof Result.Served served) {
      return scene.stage().serves(question)
          ? contradiction(served).map(what -> question + where + what)
          : Optional.of(question + where + " should have failed, but was served");
    }
    Result.Failed failed = (Result.Failed) result;
    if (scene.stage().serves(question)) {
      return Optional.of(question + where + " should have been served, but was not: " + outcome());
    }
    return failed.isCausedByPartition()
        ? Optional.empty()
        : Optional.of(
            question
                + where
                + " should have failed for lack of replicas, but failed with "
                + failed.failure());
  }

  private Optional<String> contradiction(Result.Served served) {
    io.capstan.v1.Receipt receipt = served.receipt().served();
    Set<String> involved = new TreeSet<>(receipt.getReplicasList());
    involved.add(receipt.getServedBy());
    involved.retainAll(scene.unreachable());
    if (!involved.isEmpty()) {
      return Optional.of(
          " should not have involved "
              + String.join(", ", involved)
              + ", but its receipt says it did");
    }
    if (question.isPut()) {
      return Optional.empty();
    }
    if (receipt.getLevelGiven() != question.level().orElseThrow().kind().proto()) {
      return Optional.of(" was served at a different level: " + receipt.getLevelGiven());
    }
    Set<Optional<String>> allowed = scene.stage().mayShow(question);
    return allowed.contains(served.value())
        ? Optional.empty()
        : Optional.of(
            " should have returned "
                + String.join(
                    " or ", allowed.stream().map(RequestObservation::shown).sorted().toList())
                + ", but returned "
                + shown());
  }

  @Override
  public void writeTo(JsonWriter json) {
    json.field("saw", "request")
        .field("stage", scene.stage().column())
        .field("beside", scene.beside())
        .field("region", scene.region())
        .field("zone", scene.region())
        .field("keyspace", question.keyspace().id())
        .field("keyspace_mode", question.keyspace().modeName())
        .field("key", key())
        .field("request", question.jsonName())
        .field("outcome", verdict().word())
        .field("took_millis", took.toMillis());
    if (result instanceof Result.Failed failed) {
      json.field("code", failed.failure().name()).field("message", failed.message());
    } else if (result instanceof Result.Served served) {
      if (!question.isPut()) {
        json.field("value", served.value().orElse(null));
      }
      json.object("receipt", receipt -> ReceiptText.writeTo(receipt, served.receipt()));
    }
  }
}
