package io.capstan.server.frontend.console;

import io.capstan.protocol.SettingComparison;
import io.capstan.util.JsonWriter;
import io.capstan.v1.EffectiveSetting;
import io.capstan.v1.GetNodeStatusResponse;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The effective settings of all nodes, for administrators. */
record SettingsJson(NodeReports<GetNodeStatusResponse> reports) implements JsonWriter.Fields {
  @Override
  public void writeTo(JsonWriter json) {
    Map<String, List<EffectiveSetting>> byNode = new TreeMap<>();
    reports.byNode().forEach((node, status) -> byNode.put(node, status.getSettingsList()));
    json.include(reports::writeMissing)
        .objects("settings", SettingComparison.of(byNode), SettingsJson::setting);
  }

  private static void setting(JsonWriter json, SettingComparison setting) {
    json.field("name", setting.name())
        .field("differs", setting.differs())
        .field("notable", setting.isNotable())
        .field("live", setting.byNode().values().stream().anyMatch(EffectiveSetting::getLive))
        .objects(
            "values",
            setting.groups(),
            (item, group) -> item.field("value", group.value()).array("nodes", group.nodes()))
        .array(
            "sources",
            setting.byNode().values().stream().map(EffectiveSetting::getSource).distinct().toList())
        .objects(
            "overrides",
            setting.byNode().entrySet().stream()
                .filter(each -> SettingComparison.isOverride(each.getValue()))
                .toList(),
            (item, each) ->
                item.field("node", each.getKey())
                    .field("millis_left", each.getValue().getMillisLeft())
                    .field("configured_value", each.getValue().getConfiguredValue()));
  }
}
