package io.capstan.jepsen.lab.power;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** A moment at which the power fails, in the order in which the lab reaches them. */
enum Step {
  FORMATION("while the cluster forms"),
  LOAD("under load"),
  LEADER("on the leader only"),
  ELECTION("during an election"),
  SPLIT("during a split"),
  BACKUP("during a backup"),
  AFTER_BACKUP("as soon as a backup is complete"),
  RESTORE("while a restore loads files"),
  AFTER_ARCHIVE("as soon as changes are archived"),
  SLICES("while a node ingests slices");

  private final String description;

  Step(String description) {
    this.description = description;
  }

  /** Returns the steps in a comma-separated list, or throws if a name is unknown. */
  static List<Step> parse(String names) {
    List<String> given = List.of(names.split(",", -1));
    List<String> known = Stream.of(values()).map(Step::word).toList();
    if (!known.containsAll(given)) {
      throw new IllegalArgumentException(
          "unknown step in '%s'; expected some of %s".formatted(names, known));
    }
    return Stream.of(values()).filter(step -> given.contains(step.word())).toList();
  }

  private String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  String description() {
    return description;
  }
}
