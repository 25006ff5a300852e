package io.capstan.client.shell.admin;

import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Durations;
import io.capstan.client.shell.output.Table;
import io.capstan.protocol.SettingComparison;
import io.capstan.util.JsonWriter;
import io.capstan.v1.EffectiveSetting;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The text and JSON forms of the nodes' settings. */
final class SettingTable {
  /** Longer values would push the other columns of every row off the screen. */
  private static final int VALUE_CHARS_MAX = 40;

  private final Table table = new Table("SETTING", "VALUE", "SOURCE", "NODES", "NOTE");
  private final boolean brief;

  private SettingTable(boolean brief) {
    this.brief = brief;
  }

  /**
   * Prints one row for each value of each setting.
   *
   * @param brief whether to shorten long values, and to omit those that are each node's own
   */
  static void print(PrintStream out, List<SettingComparison> settings, boolean brief) {
    var rows = new SettingTable(brief);
    settings.forEach(rows::add);
    rows.table.print(out);
  }

  private void add(SettingComparison setting) {
    Map<EffectiveSetting, List<String>> groups = new LinkedHashMap<>();
    boolean folded = brief && setting.isPerNode() && setting.groups().size() > 1;
    setting
        .byNode()
        .forEach((node, value) -> {
          var shared = value.toBuilder().clearMillisLeft();
          if (folded) {
            shared.setValue("(per node)");
          }
          groups.computeIfAbsent(shared.build(), key -> new ArrayList<>()).add(node);
        });
    groups.forEach((value, nodes) ->
        table.row(
            Bytes.visible(setting.name()),
            shown(value.getValue()),
            Bytes.visible(value.getSource()),
            String.join(",", nodes),
            note(setting, value, nodes)));
  }

  private String note(SettingComparison setting, EffectiveSetting value, List<String> nodes) {
    List<String> notes = new ArrayList<>();
    if (setting.differs()) {
      notes.add("DIFFERS");
    }
    if (SettingComparison.isOverride(value)) {
      long[] left =
          setting.byNode().entrySet().stream()
              .filter(entry -> nodes.contains(entry.getKey()))
              .mapToLong(entry -> entry.getValue().getMillisLeft())
              .sorted()
              .toArray();
      long last = left[left.length - 1];
      String earlier = last - left[0] > 2_000 ? time(left[0]) + " to " : "";
      notes.add(
          "%s again in %s%s".formatted(shown(value.getConfiguredValue()), earlier, time(last)));
    } else if (value.getLive()) {
      notes.add("live");
    }
    return String.join("; ", notes);
  }

  private String shown(String value) {
    if (value.isEmpty()) {
      return "-";
    }
    boolean tooLong = brief && value.length() > VALUE_CHARS_MAX;
    return Bytes.visible(tooLong ? value.substring(0, VALUE_CHARS_MAX - 3) + "..." : value);
  }

  /** Formats a remaining time, rounded up so that a new override shows its full duration. */
  static String time(long millis) {
    return Durations.brief((millis + 999) / 1000 * 1000);
  }

  /** Prints one object for each node that has the setting. */
  static void printJson(PrintStream out, SettingComparison setting) {
    boolean differs = setting.differs();
    setting
        .byNode()
        .forEach((node, value) ->
            JsonWriter.print(out, json -> write(json, node, value).field("differs", differs)));
  }

  static JsonWriter write(JsonWriter json, String node, EffectiveSetting setting) {
    json.field("name", setting.getName())
        .field("node", node)
        .field("value", setting.getValue())
        .field("source", setting.getSource())
        .field("live", setting.getLive());
    if (SettingComparison.isOverride(setting)) {
      json.field("configured_value", setting.getConfiguredValue())
          .field("left_millis", setting.getMillisLeft());
    }
    return json;
  }
}
