package io.capstan.client.shell.output;

import io.capstan.util.JsonWriter;
import io.capstan.v1.LongOperation;
import java.time.Duration;
import java.util.List;
import java.util.function.LongFunction;

/** The progress of nodes' long operations, as text and JSON. */
public final class OperationText {
  private OperationText() {}

  /** Returns one line for each of a node's operations. */
  public static List<String> lines(String node, List<LongOperation> operations) {
    return operations.stream()
        .map(each ->
            Bytes.visible(
                "%s: %s of %s: %s%s"
                    .formatted(
                        node, each.getKind(), each.getSubject(), amounts(each), timeLeft(each))))
        .toList();
  }

  private static String amounts(LongOperation operation) {
    long done = operation.getDone();
    long total = operation.getTotal();
    boolean isBytes = operation.getUnit().equals("bytes");
    LongFunction<String> number = isBytes ? ByteSizes::text : Long::toString;
    String unit = isBytes ? "" : " " + operation.getUnit();
    return total == 0
        ? number.apply(done) + unit + " so far"
        : "%s of %s%s (%s %%)"
            .formatted(number.apply(done), number.apply(total), unit, 100 * done / total);
  }

  private static String timeLeft(LongOperation operation) {
    if (!operation.hasMillisLeft()) {
      return "";
    }
    Duration left = Duration.ofMillis(operation.getMillisLeft());
    if (left.toHours() > 0) {
      return ", about " + left.toHours() + " h " + left.toMinutesPart() + " min left";
    }
    return left.toMinutes() >= 2
        ? ", about " + left.toMinutes() + " min left"
        : ", about " + Math.max(1, left.toSeconds()) + " s left";
  }

  public static void write(JsonWriter json, LongOperation operation) {
    json.field("kind", operation.getKind())
        .field("subject", operation.getSubject())
        .field("unit", operation.getUnit())
        .field("done", operation.getDone())
        .fieldIf(operation.getTotal() > 0, "total", operation.getTotal())
        .field("resumed", operation.getResumed())
        .fieldIf(operation.hasMillisLeft(), "millis_left", operation.getMillisLeft());
  }
}
