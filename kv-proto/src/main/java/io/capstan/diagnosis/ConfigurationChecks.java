package io.capstan.diagnosis;

import static io.capstan.diagnosis.Problem.Severity.NOTICE;
import static io.capstan.diagnosis.Problem.Severity.WARNING;
import static java.util.stream.Collectors.joining;

import io.capstan.protocol.SettingComparison;
import io.capstan.v1.EffectiveSetting;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The checks of releases and settings, which should be equal on all nodes. */
final class ConfigurationChecks {
  private ConfigurationChecks() {}

  static void run(Examination exam) {
    releases(exam);
    Map<String, List<EffectiveSetting>> settings = new HashMap<>();
    exam.statuses.forEach((node, status) -> settings.put(node, status.getSettingsList()));
    for (SettingComparison setting : SettingComparison.of(settings)) {
      difference(exam, setting);
      override(exam, setting);
    }
  }

  private static void releases(Examination exam) {
    Map<String, List<String>> byRelease = new TreeMap<>();
    exam.statuses.forEach((node, status) ->
        byRelease
            .computeIfAbsent(
                status.getRelease().isEmpty() ? "3 or earlier" : status.getRelease(),
                unused -> new ArrayList<>())
            .add(node));
    if (byRelease.size() > 1) {
      exam.add(
          WARNING,
          "upgrade",
          byRelease.entrySet().stream()
              .map(each -> "release %s on %s".formatted(each.getKey(), Words.list(each.getValue())))
              .collect(joining("; ", "The nodes run different releases: ", ".")),
          "Upgrade the remaining nodes, one at a time.");
    } else if (!exam.nodesWhere(s -> s.hasUpgradeFinished() && !s.getUpgradeFinished()).isEmpty()) {
      exam.add(
          NOTICE,
          "upgrade",
          "The upgrade is not finished, so the features of the new release are refused.",
          "Once you no longer want to downgrade, run: kv admin upgrade --finish");
    }
  }

  /** Omits the values, which can contain user names, and defaults, which follow the machine. */
  private static void difference(Examination exam, SettingComparison setting) {
    boolean isSet =
        setting.byNode().values().stream()
            .anyMatch(each -> !each.getSource().equals(SettingComparison.DEFAULT));
    if (isSet && setting.differsAsConfigured()) {
      List<String> minority =
          setting.configuredGroups().stream()
              .skip(1)
              .flatMap(group -> group.nodes().stream())
              .toList();
      exam.add(
          WARNING,
          "settings",
          "The setting %s is different on %s."
              .formatted(setting.name(), Examination.nodes(minority)),
          "Unless that is intended, correct the configuration. See: kv admin setting "
              + setting.name());
    }
  }

  private static void override(Examination exam, SettingComparison setting) {
    if (!setting.overriddenOn().isEmpty()) {
      long left =
          setting.byNode().values().stream()
              .mapToLong(EffectiveSetting::getMillisLeft)
              .reduce(0, Math::max);
      exam.add(
          NOTICE,
          "settings",
          "The setting %s is overridden on %s for another %s."
              .formatted(
                  setting.name(), Examination.nodes(setting.overriddenOn()), Words.millis(left)),
          "To end the override now, run: kv admin setting --reset " + setting.name());
    }
  }
}
