package io.capstan.jepsen.analyze;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.linear.Linearizability;
import io.capstan.jepsen.history.Format;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.List;

/** The result of checking a history in which all keys use the same model. */
record Analysis(History history, Format format, String model, List<KeyFinding> keys)
    implements LaneResult {
  @Override
  public Verdict verdict() {
    return Linearizability.overall(keys);
  }

  @Override
  public void print(PrintStream out) {
    out.println(subject());
    print(out, keys);
    out.println(verdict().kind());
  }

  @Override
  public String subject() {
    int operations = keys.stream().mapToInt(KeyFinding::operations).sum();
    return "%d operations on %d %s, format %s, model %s"
        .formatted(
            operations, keys.size(), keys.size() == 1 ? "key" : "keys", format.word(), model);
  }

  @Override
  public void printExceptions(PrintStream out) {
    print(out, keys.stream().filter(key -> !key.verdict().isValid()).toList());
  }

  private void print(PrintStream out, List<KeyFinding> findings) {
    for (KeyFinding key : findings) {
      out.printf(
          "%s%s: %s (%s)%n",
          key.key().isEmpty() ? "" : "key " + key.key() + ": ",
          key.verdict().kind(),
          key.verdict().reason(),
          key.method());
      key.witness().ifPresent(witness -> print(out, witness));
    }
  }

  private void print(PrintStream out, KeyFinding.Witness witness) {
    out.printf(
        "  fails at event %d, which ends at %s%s; conflicting operations:%n",
        witness.failingEvents(),
        history.positions().get(witness.failingEvents() - 1),
        witness.shortest() ? "" : " or earlier");
    witness.conflict().forEach(operation -> out.println("    " + operation));
  }

  @Override
  public void write(JsonWriter json) {
    write(json, verdict());
  }

  /** Writes the fields with the given overall verdict. */
  void write(JsonWriter json, Verdict verdict) {
    json.field("verdict", verdict.kind().name())
        .field("reason", verdict.reason())
        .field("format", format.word())
        .field("model", model)
        .objects("keys", keys, this::writeKey);
  }

  private void writeKey(JsonWriter json, KeyFinding key) {
    json.field("key", key.key())
        .field("verdict", key.verdict().kind().name())
        .field("reason", key.verdict().reason())
        .field("method", key.method())
        .field("operations", key.operations())
        .field("steps", key.steps());
    key.witness().ifPresent(witness -> writeWitness(json, witness));
  }

  private void writeWitness(JsonWriter json, KeyFinding.Witness witness) {
    json.field("failing_events", witness.failingEvents())
        .field("failing_line", history.positions().get(witness.failingEvents() - 1).line())
        .field("shortest", witness.shortest())
        .array("conflict", witness.conflict().stream().map(Operation::toString).toList());
  }
}
