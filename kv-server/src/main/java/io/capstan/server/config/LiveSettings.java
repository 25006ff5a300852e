package io.capstan.server.config;

import static java.util.stream.Collectors.joining;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.SettingComparison;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.util.SettingText;
import io.capstan.v1.EffectiveSetting;
import io.capstan.v1.OverrideSettingRequest;
import io.capstan.v1.OverrideSettingResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The settings in effect on a running node: the configured ones, and temporary overrides of those
 * in {@link Settings#LIVE}. Overrides are kept only in memory. Thread-safe.
 */
public final class LiveSettings {
  private static final Logger LOG = LoggerFactory.getLogger(LiveSettings.class);
  private static final Duration DURATION_DEFAULT = Duration.ofMinutes(15);
  private static final Duration DURATION_MAX = Duration.ofHours(24);

  /** The limit on a name or a value, which errors repeat. */
  private static final int CHARS_MAX = 200;

  /** The components that use the live settings. Each must accept a value without blocking. */
  public record Targets(
      Consumer<LogConfig.Level> logLevel,
      Consumer<Duration> slowRequests,
      Consumer<Long> backgroundRate,
      Consumer<Long> repairRate) {}

  private record Binding<T>(Setting<T> setting, Consumer<T> target) {}

  private record Temporary(long id, String value, long endNanos, Timers.Timer timer) {}

  private final Values configured;
  private final List<Binding<?>> bindings;
  private final Ticker ticker;
  private final Timers timers;

  // Guarded by this.
  private final Map<Setting<?>, Temporary> overrides = new HashMap<>();
  private long lastId;

  public LiveSettings(Values configured, Targets targets, Ticker ticker, Timers timers) {
    this.configured = configured;
    this.bindings =
        List.of(
            new Binding<>(LogConfig.LEVEL, targets.logLevel),
            new Binding<>(LogConfig.SLOW_REQUESTS, targets.slowRequests),
            new Binding<>(StorageConfig.BACKGROUND_RATE, targets.backgroundRate),
            new Binding<>(EventualConfig.REPAIR_RATE, targets.repairRate));
    this.ticker = ticker;
    this.timers = timers;
  }

  /** Returns all settings in the order of the help text. */
  public synchronized List<EffectiveSetting> list() {
    return Settings.all().map(this::effective).toList();
  }

  /**
   * Starts, replaces or ends an override.
   *
   * @throws CapstanException INVALID_ARGUMENT, in which case nothing has changed
   */
  public synchronized OverrideSettingResponse override(OverrideSettingRequest request) {
    if (Math.max(request.getName().length(), request.getValue().length()) > CHARS_MAX) {
      throw invalid("a setting's name and value have at most " + CHARS_MAX + " characters each");
    }
    Binding<?> binding = find(SettingText.canonicalKey(request.getName()));
    var response = OverrideSettingResponse.newBuilder().setPrevious(effective(binding.setting));
    if (request.hasValue()) {
      begin(binding, request.getValue(), duration(request.getDurationMillis()));
    } else {
      end(binding, "was reset");
    }
    return response.setCurrent(effective(binding.setting)).build();
  }

  private Binding<?> find(String key) {
    for (Binding<?> binding : bindings) {
      if (binding.setting.key().equals(key)) {
        return binding;
      }
    }
    String live = Settings.LIVE.stream().map(Setting::key).collect(joining(", "));
    if (Settings.byKey().containsKey(key)) {
      throw invalid(
          "changing %s needs a restart. These settings can change without one: %s"
              .formatted(key, live));
    }
    throw invalid(
        "there is no setting %s; %s"
            .formatted(key, Settings.suggestion(key).orElse("the live settings are " + live)));
  }

  private static Duration duration(long millis) {
    if (millis < 0 || millis > DURATION_MAX.toMillis()) {
      throw invalid(
          "an override lasts at most %dh; for longer, change the node's configuration"
              .formatted(DURATION_MAX.toHours()));
    }
    return millis == 0 ? DURATION_DEFAULT : Duration.ofMillis(millis);
  }

  private <T> void begin(Binding<T> binding, String text, Duration duration) {
    Setting<T> setting = binding.setting;
    T value = parse(setting, text);
    String shown = Values.canonical(value, text);
    long id = ++lastId;
    Timers.Timer timer = timers.schedule(duration, () -> expire(binding, id));
    Temporary replaced =
        overrides.put(
            setting, new Temporary(id, shown, ticker.nanos() + duration.toNanos(), timer));
    if (replaced != null) {
      replaced.timer.cancel();
    }
    binding.target.accept(value);
    LOG.info(
        "Overriding {} with {} for {}; the configured value is {}",
        setting.key(),
        shown,
        Values.canonical(duration, ""),
        configured.canonical(setting));
  }

  /** Parses a value like that of a flag. */
  private static <T> T parse(Setting<T> setting, String text) {
    SettingText written = SettingText.ofArgument(text);
    if (written.problem().isPresent()) {
      throw invalid(setting.key() + ": " + written.problem().get());
    }
    try {
      return setting.type().parse(written.value());
    } catch (IllegalArgumentException e) {
      throw invalid(
          "%s: %s. Description: %s".formatted(setting.key(), e.getMessage(), setting.doc()));
    }
  }

  /** Ends an override unless it was replaced after its timer had fired. */
  private synchronized void expire(Binding<?> binding, long id) {
    Temporary current = overrides.get(binding.setting);
    if (current != null && current.id == id) {
      end(binding, "has expired");
    }
  }

  private <T> void end(Binding<T> binding, String how) {
    Setting<T> setting = binding.setting;
    Temporary ended = overrides.remove(setting);
    if (ended != null) {
      ended.timer.cancel();
      binding.target.accept(configured.get(setting));
      LOG.info(
          "The override of {} {}; the value is {} again",
          setting.key(),
          how,
          configured.canonical(setting));
    }
  }

  private EffectiveSetting effective(Setting<?> setting) {
    var effective =
        EffectiveSetting.newBuilder()
            .setName(setting.key())
            .setLive(Settings.LIVE.contains(setting));
    String value = configured.canonical(setting);
    Temporary override = overrides.get(setting);
    if (override == null) {
      return effective.setValue(value).setSource(source(setting)).build();
    }
    return effective
        .setValue(override.value)
        .setSource(SettingComparison.OVERRIDE)
        .setConfiguredValue(value)
        .setMillisLeft(Math.max(1, Duration.ofNanos(override.endNanos - ticker.nanos()).toMillis()))
        .build();
  }

  /** Returns the kind of a value's origin, which unlike a file's line is the same across nodes. */
  private String source(Setting<?> setting) {
    String origin = configured.origin(setting);
    if (origin.equals(SettingComparison.DEFAULT)) {
      return origin;
    }
    if (origin.equals(setting.flag())) {
      return "flag";
    }
    return origin.equalsIgnoreCase(setting.variable()) ? "environment" : "file";
  }

  private static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }
}
