package io.capstan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.SettingComparison;
import io.capstan.runtime.Timers;
import io.capstan.server.config.LogConfig.Level;
import io.capstan.server.testing.FakeTimers;
import io.capstan.v1.EffectiveSetting;
import io.capstan.v1.OverrideSettingRequest;
import io.capstan.v1.OverrideSettingResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LiveSettingsTest {
  private static final List<String> FLAGS =
      List.of("--node-id=n1", "--cluster-id=c", "--initial-nodes=n1=127.0.0.1:7400");

  private final FakeTimers time = new FakeTimers();
  private final List<Object> applied = new ArrayList<>();
  private LiveSettings settings = create(ServerConfig.ofFlags(FLAGS), time);

  private LiveSettings create(ServerConfig config, Timers timers) {
    return new LiveSettings(
        config.values(),
        new LiveSettings.Targets(
            applied::add,
            applied::add,
            rate -> applied.add("background " + rate),
            rate -> applied.add("repair " + rate)),
        time,
        timers);
  }

  @ParameterizedTest
  @CsvSource({
    "log-level, DEBUG, debug, '[DEBUG, INFO]'",
    "logSlowRequests, 0ms, 0, '[PT0S, PT1S]'",
    "storage-background-rate, 1024KiB, 1MiB, '[background 1048576, background 134217728]'",
    "eventual-repair-rate, 64KiB, 64KiB, '[repair 65536, repair 33554432]'"
  })
  void anOverrideAppliesUntilItExpires(String name, String value, String shown, String expected) {
    OverrideSettingResponse change = override(name, value, 60_000);
    String key = change.getCurrent().getName();
    time.advance(Duration.ofSeconds(59));

    assertEquals(shown, effective(key).getValue());
    assertEquals(1000, effective(key).getMillisLeft());
    assertEquals(change.getPrevious().getValue(), effective(key).getConfiguredValue());
    assertTrue(effective(key).getLive());
    time.advance(Duration.ofSeconds(1));
    assertEquals(change.getPrevious(), effective(key));
    assertEquals(expected, applied.toString());
  }

  @Test
  void aLaterOverrideReplacesTheEarlierOneAndItsTimer() {
    override("log-level", "debug", 1000);
    assertEquals(900_000, override("log-level", "trace", 0).getCurrent().getMillisLeft());
    assertEquals(1, time.pending());

    time.advance(Duration.ofMinutes(14));
    assertEquals(List.of(Level.DEBUG, Level.TRACE), applied);
    time.advance(Duration.ofMinutes(1));
    assertEquals(List.of(Level.DEBUG, Level.TRACE, Level.INFO), applied);
  }

  @Test
  void aTimerThatCouldNotBeCanceledLeavesTheLaterOverrideAlone() {
    settings =
        create(
            ServerConfig.ofFlags(FLAGS),
            (delay, task) -> {
              time.schedule(delay, task);
              return () -> {};
            });
    override("log-level", "debug", 1000);
    override("log-level", "debug", 5000);
    time.advance(Duration.ofSeconds(2));

    assertEquals("debug", effective("log-level").getValue());
  }

  @Test
  void aResetEndsTheOverrideAndSaysIfThereWasOne() {
    var reset = OverrideSettingRequest.newBuilder().setName("log-level").build();
    override("log-level", "debug", 1000);

    assertEquals("override", settings.override(reset).getPrevious().getSource());
    assertEquals("default", settings.override(reset).getPrevious().getSource());
    assertEquals(List.of(Level.DEBUG, Level.INFO), applied);
    assertEquals(0, time.pending());
  }

  @ParameterizedTest
  @CsvSource({
    "log-levle, debug, 1, did you mean log-level?",
    "'', debug, 1, the live settings are log-level",
    "port, 1, 1, changing port needs a restart",
    "log-level, loud, 1, 'allowed: error, warn'",
    "log-level, '', 1, is not a choice",
    "eventual-repair-rate, 0, 1, is out of range",
    "log-level, warn, 86400001, at most 24h",
    "log-level, warn, -1, at most 24h"
  })
  void aRefusedRequestChangesNothing(String name, String value, long millis, String message) {
    override("log-level", "debug", 1000);
    List<EffectiveSetting> before = settings.list();

    var refusal = assertThrows(CapstanException.class, () -> override(name, value, millis));

    assertEquals(Failure.INVALID_ARGUMENT, refusal.failure());
    assertTrue(refusal.toString().contains(message), refusal::toString);
    assertEquals(before, settings.list());
    assertEquals(List.of(Level.DEBUG), applied);
  }

  @Test
  void theListNamesSourcesAndMasksSecrets(@TempDir Path directory) throws IOException {
    Files.writeString(
        directory.resolve("capstan.properties"),
        "trace-endpoint=https://me:secret@collector.example/v1?key=secret");
    settings = create(ServerConfig.load(FLAGS, Map.of("CAPSTAN_ZONE", "z"), directory), time);

    assertEquals("flag", effective("node-id").getSource());
    assertEquals("environment", effective("zone").getSource());
    assertEquals("file", effective("trace-endpoint").getSource());
    assertEquals("https://***@collector.example/v1?***", effective("trace-endpoint").getValue());
    assertFalse(effective("zone").getLive());
  }

  @Test
  void theComparisonNamesOnlySettingsThatExist() {
    assertTrue(Settings.byKey().keySet().containsAll(SettingComparison.PER_NODE));
  }

  private OverrideSettingResponse override(String name, String value, long millis) {
    var request = OverrideSettingRequest.newBuilder().setName(name).setValue(value);
    return settings.override(request.setDurationMillis(millis).build());
  }

  private EffectiveSetting effective(String name) {
    return settings.list().stream().filter(s -> s.getName().equals(name)).findAny().orElseThrow();
  }
}
