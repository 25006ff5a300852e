package io.capstan.server.config;

import static java.util.stream.Collectors.toUnmodifiableMap;

import io.capstan.util.SettingText;
import io.capstan.util.Spelling;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** The registry of all settings. */
public final class Settings {
  /** All sections, in the order of the help text and the documentation. */
  public static final List<Section> SECTIONS =
      List.of(
          NodeConfig.SECTION,
          ClusterConfig.SECTION,
          ShardPolicyConfig.SECTION,
          ListenConfig.SECTION,
          ConsoleConfig.SECTION,
          HttpConfig.SECTION,
          SecurityConfig.SECTION,
          RaftConfig.SECTION,
          StorageConfig.SECTION,
          EventualConfig.SECTION,
          Limits.SECTION,
          Timeouts.SECTION,
          LogConfig.SECTION,
          TraceConfig.SECTION,
          EtcdConfig.SECTION);

  /** The settings that {@link LiveSettings} can override without a restart. */
  static final List<Setting<?>> LIVE =
      List.of(
          LogConfig.LEVEL,
          LogConfig.SLOW_REQUESTS,
          StorageConfig.BACKGROUND_RATE,
          EventualConfig.REPAIR_RATE);

  private static final Map<String, Setting<?>> BY_KEY =
      all().collect(toUnmodifiableMap(Setting::key, Function.identity()));

  private Settings() {}

  public static Stream<Setting<?>> all() {
    return SECTIONS.stream().flatMap(section -> section.settings().stream());
  }

  public static Stream<Relation<?>> relations() {
    return SECTIONS.stream().flatMap(section -> section.relations().stream());
  }

  public static boolean isLive(String name) {
    String key = SettingText.canonicalKey(name);
    return LIVE.stream().anyMatch(setting -> setting.key().equals(key));
  }

  /** Returns a question that names the key closest to an unknown one. */
  static Optional<String> suggestion(String key) {
    return Spelling.nearest(key, BY_KEY.keySet()).map(near -> "did you mean " + near + "?");
  }

  static Map<String, Setting<?>> byKey() {
    return BY_KEY;
  }
}
