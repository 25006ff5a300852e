package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.security.DevCertificates;
import io.capstan.runtime.Poll;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.TestNode;
import io.capstan.transport.TlsChannels;
import io.capstan.transport.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The detection of dropped connections, between a client and a real node that use TLS. */
@Tag("slow")
@Timeout(90)
final class SilentConnectionsTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private static TestNode node;
  private static TlsFiles admin;

  @BeforeAll
  static void start(@TempDir Path data, @TempDir Path tls) throws IOException {
    DevCertificates certificates = new DevCertificates(tls);
    assertTrue(certificates.makeAuthority());
    certificates.makeNode(List.of());
    certificates.makeUser(DevCertificates.ADMIN);
    admin = certificates.of(DevCertificates.ADMIN).orElseThrow();
    node = new TestNode(data);
    node.launch(
        Seams.system(),
        "--strong-shards=4",
        "--tls-ca=" + tls.resolve("ca.crt"),
        "--tls-cert=" + tls.resolve("node.crt"),
        "--tls-key=" + tls.resolve("node.key"));
    Fixtures.createWithHistory(
        CapstanClient.builder().seeds(node.address).tls(admin), "leases", true);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void aLeaseOfTheRecommendedLengthSurvivesADropJustBeforeItsRenewal() throws IOException {
    Duration ttl = Duration.ofSeconds(10);
    try (Proxy proxy = proxy();
        Capstan client = through(proxy).build()) {
      client.connect(LIMIT);
      try (Lease lease = client.keyspace("leases").history().lease("{a}", ttl)) {
        assertFalse(Poll.system().until(Duration.ofSeconds(3), () -> !lease.isAlive()));
        proxy.dropEstablished();
        assertFalse(Poll.system().until(ttl, () -> !lease.isAlive()));
      }
    }
  }

  @Test
  void aSlowUploadKeepsItsConnection() throws IOException {
    try (Proxy proxy = proxy();
        Capstan client = through(proxy).deadline(LIMIT).build()) {
      client.connect(LIMIT);
      int before = proxy.connections();
      proxy.throttle();
      client.keyspace("strong").put("large", "x".repeat(1 << 20));
      assertEquals(before, proxy.connections());
    }
  }

  private static Proxy proxy() throws IOException {
    return new Proxy(node.address, new TlsChannels(1, admin, Optional.empty()));
  }

  private static Capstan.Builder through(Proxy proxy) {
    return Capstan.builder().seeds(node.address).channels(proxy);
  }
}
