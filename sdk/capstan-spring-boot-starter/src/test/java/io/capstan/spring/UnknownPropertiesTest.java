package io.capstan.spring;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Tests applications with mistaken properties. None of them contacts a cluster. */
class UnknownPropertiesTest {
  /** Takes {@code name=value} pairs, of which those in upper case are environment variables. */
  private static ConfigurableEnvironment environment(String... settings) {
    Map<String, Object> properties = new HashMap<>(Map.of("capstan.startup-timeout", "0"));
    Map<String, Object> variables = new HashMap<>();
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      (Character.isUpperCase(setting.charAt(0)) ? variables : properties).put(parts[0], parts[1]);
    }
    var environment = new AbstractEnvironment() {};
    environment.getPropertySources().addLast(new MapPropertySource("file", properties));
    environment
        .getPropertySources()
        .addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables));
    return environment;
  }

  private static void start(boolean customized, String... settings) {
    try (var context = new AnnotationConfigApplicationContext()) {
      context.setEnvironment(environment(settings));
      context.register(CapstanAutoConfiguration.class);
      if (customized) {
        context.registerBean(CapstanCustomizer.class, () -> builder -> builder.seeds("db:7400"));
      }
      context.refresh();
    }
  }

  private static void assertRefused(String meant, String... settings) {
    for (String setting : settings) {
      var failure = assertThrows(RuntimeException.class, () -> start(false, setting), setting);
      String message = String.valueOf(NestedExceptionUtils.getMostSpecificCause(failure));
      assertTrue(message.contains(meant) && message.contains(setting.split("=", 2)[0]), message);
    }
  }

  @Test
  void mistakenSeedsDoNotFallBackToTheLocalCluster() {
    assertRefused(
        "capstan.seeds",
        "capstan.seed=db:7400",
        "capstan.sedes=db:7400",
        "capstan.host=db",
        "capstan.client.seeds[0]=db:7400",
        "spring.capstan.seeds=db:7400",
        "spring.data.capstan.seeds=db:7400",
        "CAPSTAN_SEED=db:7400",
        "SPRING_CAPSTAN_SEEDS=db:7400");
  }

  @Test
  void emptySeedsAreRefused() {
    assertRefused("is empty", "capstan.seeds=", "capstan.seeds=${ABSENT:}");
  }

  @Test
  void aMistakenCaDoesNotFallBackToPlaintext() {
    assertRefused(
        "capstan.tls.ca",
        "capstan.tls.ca-file=ca.crt",
        "capstan.tls.enabled=true",
        "capstan.tls-ca=ca.crt",
        "capstan.ssl.bundle=db",
        "CAPSTAN_TLS_CA_FILE=ca.crt");
  }

  @Test
  void aMistakenKeyspaceDoesNotFallBackToTheSharedOne() {
    assertRefused("capstan.cache.keyspace", "capstan.cache.keyspce=shop");
    assertRefused("capstan.http-session.keyspace", "capstan.sessions.keyspace=shop");
  }

  @Test
  void applicationsThatReachTheIntendedClusterStillStart() {
    assertDoesNotThrow(() -> start(true, "capstan.host=db"));
    assertDoesNotThrow(() -> start(true, "capstan.seeds="));
    assertDoesNotThrow(() -> start(false, "capstan.host=db", "capstan.seeds=${capstan.host}:7400"));
    assertDoesNotThrow(() -> start(false, "capstan.seed=db:7400", "capstan.seeds[0]=db:7400"));
    assertDoesNotThrow(
        () -> start(false, "capstan.seed=localhost:7400", "capstan.tls.enabled=false"));
    assertDoesNotThrow(() -> start(false, "capstan.dedline=1s", "CAPSTAN_PORT=tcp://db:7400"));
  }

  @Test
  void theSettingsOfOtherProgramsStopNoApplication() {
    for (String setting :
        List.of(
            "CAPSTAN_TLS_SERVICE_HOST=10.0.0.7",
            "CAPSTAN_TLS_SERVICE_PORT_GRPC=7400",
            "CAPSTAN_CA_PORT=tcp://10.0.0.7:443",
            "CAPSTAN_SEED_PORT_7400_TCP_ADDR=10.0.0.7",
            "capstan.mail.relay=smtp:2525")) {
      assertDoesNotThrow(() -> start(false, setting), setting);
    }
  }

  @Test
  void onlyUnknownNamesAreWarnedOf() {
    List<String> warnings = new ArrayList<>();
    var environment =
        environment(
            "capstan.dedline=1s",
            "capstan.seedsOnly=true",
            "capstan.near-cache.price-list=1MB",
            "capstan.cache.ttls[a.b]=1h",
            "capstan.cache.level=session",
            "capstan.http-session.keyspace=shop",
            "management.health.capstan.enabled=false",
            "CAPSTAN_SEEDS_0=db:7400",
            "CAPSTAN_TLS_CA=ca.crt",
            "CAPSTAN_TLS_KEY_PASSWORD_FILE=password",
            "CAPSTAN_TLS_CERT=node.crt",
            "CAPSTAN_ADVERTISE=db:7400");
    new UnknownProperties(environment, false).check(warnings::add);
    assertEquals(List.of("Capstan does not read capstan.dedline"), warnings);
  }
}
