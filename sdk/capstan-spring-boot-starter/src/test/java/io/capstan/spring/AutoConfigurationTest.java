package io.capstan.spring;

import static io.capstan.spring.Applications.CLUSTER;
import static io.capstan.spring.Applications.FIRST;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.KeyspaceSpec;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.ClassPathResource;

@Tag("slow")
class AutoConfigurationTest {
  @ImportAutoConfiguration(CapstanAutoConfiguration.class)
  static class Minimal {}

  @ImportAutoConfiguration(CapstanAutoConfiguration.class)
  static class Conflicting {
    @Bean
    KeyspaceSpec notes() {
      return KeyspaceSpec.eventual("notes");
    }
  }

  @EnableAutoConfiguration
  @EnableCaching
  static class OwnBeans {
    @Bean
    Capstan ownClient() {
      return Capstan.builder().seeds(CLUSTER.seeds()).build();
    }

    @Bean
    CacheManager ownCaches() {
      return new ConcurrentMapCacheManager();
    }

    @Bean
    KeyspaceSpec own() {
      return KeyspaceSpec.strong("own");
    }
  }

  @EnableAutoConfiguration
  @EnableCaching
  static class Customized {
    @Bean
    CapstanCustomizer seeds() {
      return builder -> builder.seeds(CLUSTER.seeds());
    }

    @Bean
    Codec<Object> capstanObjectCodec() {
      return Codec.of(value -> new byte[0], bytes -> "custom");
    }
  }

  @Test
  void theTestsRunOnTheRequestedSpringBoot() {
    assertTrue(
        SpringBootVersion.getVersion()
            .startsWith(System.getProperty("capstan.test.spring-boot", "4")));
  }

  @Test
  void thePropertiesHaveMetadata() throws IOException {
    String metadata =
        new ClassPathResource("META-INF/spring-configuration-metadata.json")
            .getContentAsString(StandardCharsets.UTF_8);
    assertTrue(metadata.contains("capstan.tls.key-password-file"));
    assertTrue(metadata.contains("Time to live by cache name."));
  }

  @Test
  void aNearCacheIsConfiguredByKeyspace() {
    try (var context = run(Minimal.class, "--capstan.near-cache.price-list=64MB")) {
      assertEquals("price-list", context.getBean(Capstan.class).nearCaches().get(0).keyspace());
    }
  }

  @Test
  void jsonUsesTheApplicationsMapper() {
    var codec = FIRST.getBean(CapstanJson.class).codec(SampleApplication.Product.class);
    var tea = new SampleApplication.Product("tea", Instant.EPOCH);
    assertTrue(new String(codec.encode(tea), StandardCharsets.UTF_8).contains("display_name"));
    assertEquals(tea, codec.decode(codec.encode(tea)));
  }

  enum Aisle {
    @JsonProperty("hot-drinks")
    HOT_DRINKS
  }

  @Test
  void aQuerysValuesAreConvertedByTheApplicationsMapper() {
    var codec = FIRST.getBean(CapstanJson.class).codec(SampleApplication.Product.class);
    assertEquals("hot-drinks", codec.fieldValue(Aisle.HOT_DRINKS));
  }

  record Meeting(ZonedDateTime at, OffsetDateTime end, Map<ZonedDateTime, Object> costs) {}

  @Test
  void jsonKeepsZonesAndDigits() {
    var codec = FIRST.getBean(CapstanJson.class).codec(Meeting.class);
    var at = ZonedDateTime.parse("2027-03-01T00:30+01:00[Europe/Paris]");
    var meeting = new Meeting(at, at.toOffsetDateTime(), Map.of(at, new BigDecimal("12345678.50")));
    assertEquals(meeting, codec.decode(codec.encode(meeting)));
  }

  @Test
  void jsonKeysKeepTheBytesOfRelease4() {
    var at = ZonedDateTime.parse("2027-03-01T00:30+01:00[Europe/Paris]");
    Codec<ZonedDateTime> keys =
        FIRST.getBean(CapstanJson.class).codec(ZonedDateTime.class).forKeys();
    assertEquals(
        "\"2027-03-01T00:30:00+01:00\"", new String(keys.encode(at), StandardCharsets.UTF_8));
  }

  @Test
  void theApplicationsBeansWinAndItsKeyspacesAreStillEnsured() {
    try (var context = run(OwnBeans.class, "--management.health.capstan.enabled=false")) {
      assertSame(context.getBean("ownClient"), context.getBean(Capstan.class));
      assertSame(context.getBean("ownCaches"), context.getBean(CacheManager.class));
      assertFalse(context.containsBean("capstanHealthIndicator"));
      assertTrue(CLUSTER.keyspaces().list().stream().anyMatch(spec -> spec.name().equals("own")));
    }
  }

  @Test
  void theBuilderAndTheObjectCodecCanBeCustomized() throws IOException {
    try (var silent = silentServer();
        var context = run(Customized.class, seeds(silent), "--capstan.deadline=60s")) {
      Cache cache = requireNonNull(context.getBean(CacheManager.class).getCache("custom"));
      cache.put(1, 2);
      assertEquals("custom", cache.get(1, String.class));
    }
  }

  @Test
  void aSilentClusterFailsTheStartAndTheHealthCheck() throws Exception {
    assertTrue(Applications.health(FIRST).startsWith("UP"));
    try (var silent = silentServer()) {
      assertFailure(
          "Cannot connect", Minimal.class, seeds(silent), "--capstan.startup-timeout=200ms");
      try (var context =
          run(
              Minimal.class,
              seeds(silent),
              "--capstan.startup-timeout=0",
              "--capstan.health.timeout=100ms")) {
        assertTrue(Applications.health(context).startsWith("DOWN"));
      }
    }
  }

  @Test
  void aStartupFailureNamesItsCause() {
    assertFailure("notes", Conflicting.class);
    assertFailure("not host:port", Minimal.class, "--capstan.seeds=127.0.0.1");
    assertFailure("capstan.tls.ca", Minimal.class, "--capstan.tls.certificate=app.crt");
    assertFailure("absent.crt", Minimal.class, "--capstan.tls.ca=absent.crt");
    assertFailure("TLS", Minimal.class, "--capstan.token=secret");
  }

  private static void assertFailure(String expected, Class<?> application, String... arguments) {
    var failure = assertThrows(RuntimeException.class, () -> run(application, arguments));
    String description =
        requireNonNull(new StartupException.Analyzer().analyze(failure), failure::toString)
            .getDescription();
    assertTrue(description.contains(expected), description);
  }

  private static ServerSocket silentServer() throws IOException {
    return new ServerSocket(0, 10, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}));
  }

  private static String seeds(ServerSocket server) {
    return "--capstan.seeds=127.0.0.1:" + server.getLocalPort();
  }

  private static ConfigurableApplicationContext run(Class<?> application, String... arguments) {
    return new SpringApplicationBuilder(application)
        .properties(
            "spring.main.web-application-type=none", "capstan.seeds=" + CLUSTER.seeds().get(0))
        .run(arguments);
  }
}
