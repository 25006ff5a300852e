package io.capstan.stopping;

import io.capstan.util.JsonWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The result of checking whether some nodes can stop together.
 *
 * @param risks the quorums that would not, or might not, keep their majority
 */
public record StopVerdict(List<String> nodes, List<Risk> risks) {
  /** The possible answers. A later one overrides an earlier one. */
  public enum Answer {
    YES,
    /** A quorum has too few replicas to do without the nodes, so waiting does not help. */
    UNAVOIDABLE,
    UNKNOWN,
    NO;

    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * A quorum that prevents the stop.
   *
   * @param quorum a name such as {@code shard 2}
   */
  public record Risk(String quorum, Answer answer, String because) {}

  public Answer answer() {
    return risks.stream().map(Risk::answer).max(Comparator.naturalOrder()).orElse(Answer.YES);
  }

  /** Returns one line for each distinct reason, with the quorums to which it applies. */
  public List<String> reasons() {
    Map<String, List<String>> quorums = new LinkedHashMap<>();
    for (Risk risk : risks) {
      quorums.computeIfAbsent(risk.because(), unused -> new ArrayList<>()).add(risk.quorum());
    }
    return quorums.entrySet().stream()
        .map(each -> String.join(", ", each.getValue()) + ": " + each.getKey())
        .toList();
  }

  /** Writes the fields that the route and the command share. */
  public void write(JsonWriter json) {
    json.field("answer", answer().text())
        .array("nodes", nodes)
        .objects(
            "quorums",
            risks,
            (each, risk) ->
                each.field("quorum", risk.quorum())
                    .field("answer", risk.answer().text())
                    .field("because", risk.because()));
  }
}
