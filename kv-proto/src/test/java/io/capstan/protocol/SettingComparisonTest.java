package io.capstan.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.protocol.SettingComparison.Group;
import io.capstan.v1.EffectiveSetting;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SettingComparisonTest {
  private static final EffectiveSetting INFO = setting("log-level", "info", "default");

  @Test
  void equalDefaultsAreNotNotable() {
    assertFalse(compare(INFO, INFO).isNotable());
    assertTrue(compare(INFO, setting("log-level", "warn", "default")).isNotable());
    assertTrue(compare(setting("log-level", "warn", "file")).isNotable());
  }

  @Test
  void theLargestGroupComesFirst() {
    SettingComparison level = compare(setting("log-level", "warn", "flag"), INFO, INFO);

    assertTrue(level.differs());
    assertTrue(level.differsAsConfigured());
    assertEquals(
        List.of(new Group("info", List.of("n2", "n3")), new Group("warn", List.of("n1"))),
        level.groups());
  }

  @Test
  void anOverrideDiffersOnlyInEffect() {
    var debug = setting("log-level", "debug", "override").toBuilder().setConfiguredValue("info");
    SettingComparison level = compare(INFO, debug.build());

    assertTrue(level.differs());
    assertFalse(level.differsAsConfigured());
    assertEquals(List.of("n2"), level.overriddenOn());
  }

  @Test
  void aSettingThatBelongsToANodeDoesNotDiffer() {
    SettingComparison port = compare(setting("port", "1", "flag"), setting("port", "2", "flag"));

    assertFalse(port.differs());
    assertFalse(port.differsAsConfigured());
  }

  @Test
  void aNodeThatLacksASettingIsLeftOut() {
    var compared = SettingComparison.of(Map.of("n1", List.of(INFO), "n2", List.of()));

    assertEquals(List.of(new SettingComparison("log-level", Map.of("n1", INFO))), compared);
  }

  private static SettingComparison compare(EffectiveSetting... settings) {
    Map<String, List<EffectiveSetting>> reports = new HashMap<>();
    for (int i = 0; i < settings.length; i++) {
      reports.put("n" + (i + 1), List.of(settings[i]));
    }
    return SettingComparison.of(reports).get(0);
  }

  private static EffectiveSetting setting(String name, String value, String source) {
    return EffectiveSetting.newBuilder().setName(name).setValue(value).setSource(source).build();
  }
}
