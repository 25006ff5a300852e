package io.capstan.server.security;

import static io.capstan.server.security.CompanyCa.assertSays;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Clocks;
import io.capstan.server.config.ServerConfig;
import io.capstan.transport.CertificateFileException;
import io.capstan.transport.Credentials;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeCertificatesTest {
  private static final String ALONE = "--initial-nodes=n1=127.0.0.1:7400";
  private static final String WITH_PEER = ALONE + ",n2=127.0.0.1:7401";

  @TempDir private static Path original;
  private final CapturedLog log = new CapturedLog();
  private CompanyCa ca;
  private Duration ahead = Duration.ZERO;

  @BeforeAll
  static void issue() {
    CompanyCa.create(original).run("issue_node live; revoke issuing; cp live.pem good.pem");
  }

  @BeforeEach
  void copy(@TempDir Path directory) {
    ca = new CompanyCa(directory);
    ca.run("cp '" + original + "'/* .");
  }

  @AfterEach
  void stopCapturing() {
    log.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      value = {
        "issue live /CN=node IP:127.0.0.1 serverAuth => extended key usage clientAuth",
        "issue live /CN=node IP:127.0.0.1 clientAuth => extended key usage serverAuth",
        "sign root live /CN=node keyUsage=keyAgreement; cat live.{key,crt} >live.pem => key usage digitalSignature",
        "issue live '/CN=*.example' IP:127.0.0.1 serverAuth,clientAuth => tls-node-identity is CN=node",
        "cat live.key live.crt >live.pem => missing intermediate certificate",
        "sign root issuing /CN=old basicConstraints=CA:true -enddate 200101000000Z; issue_node live => CN=old' expired at",
        "sign root issuing /CN=leaf basicConstraints=CA:false; issue_node live => is invalid",
        "openssl ecparam -genkey -name secp521r1 >live.key; issue_node live => P-521"
      })
  void aDefectRejectsARenewalAndStopsANewNodeWithPeers(String commands, String message) {
    ca.run("revoke root");
    NodeCertificates running = start(WITH_PEER, false);
    ca.run(commands);
    assertRejectedOnce(running, message);
    assertSays(
        message, assertThrows(CertificateFileException.class, () -> start(WITH_PEER, false)));

    assertTrue(
        start(ALONE, false).warnings().toString().contains(message), "a single node only warns");
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      value = {
        "issue_node live -startdate 200101000000Z -enddate 210101000000Z => expired at 2021-01-01",
        "issue_node live -startdate 22000101000000Z -enddate 22010101000000Z => not valid until 2200",
        "cat root.key live.crt >live.pem => does not match",
        ": >crl.pem => an empty file"
      })
  void anUnusableFileIsNeverAccepted(String commands, String message) {
    NodeCertificates running = start(ALONE, true);
    ca.run(commands);
    assertRejectedOnce(running, message);
    assertSays(message, assertThrows(CertificateFileException.class, () -> start(ALONE, true)));
  }

  @Test
  void aMissingIntermediateIsNamedIfItAlsoSignedTheRevocationList() {
    ca.run("cat live.key live.crt >live.pem");
    assertSays(
        "missing intermediate",
        assertThrows(CertificateFileException.class, () -> start(WITH_PEER, false)));
  }

  @Test
  void aNodeWithDataStartsEvenIfOnlyItsPeersTrustItsCa() {
    ca.run("mkdir other; (cd other; create_ca Other); cp other/root.crt .");
    start(WITH_PEER, true).refresh();
    assertEquals(1, log.count("unknown CA"));
  }

  @Test
  void aRenewalMayKeepAMissingHostNameButNotLoseOne() {
    String elsewhere = "issue live /CN=node DNS:elsewhere.example serverAuth,clientAuth";
    NodeCertificates complete = start(WITH_PEER, false);
    ca.run(elsewhere);
    assertRejectedOnce(complete, "the node advertises 127.0.0.1");

    NodeCertificates warned = start(WITH_PEER, false);
    ca.run(elsewhere);
    assertTrue(warned.refresh());
    ca.run("cp good.pem live.pem");
    assertFalse(complete.refresh());
    assertFalse(complete.reloadRejected());
  }

  @Test
  void expiryIsAnnouncedDailyAndEndsWithARenewal() {
    NodeCertificates node = start(WITH_PEER, false);
    for (int days : new int[] {60, 70, 70, 72, 91, 91}) {
      ahead = Duration.ofDays(days);
      node.refresh();
      assertEquals(days > 90, node.unusable().isPresent());
    }
    assertEquals(2, log.count("expires at"));
    assertEquals(1, log.count("expired at"));
    assertEquals(4, log.count("An update of tls-crl was due"));

    ca.run("issue_node live -days 1000");
    assertTrue(node.refresh());
    assertEquals(Optional.empty(), node.unusable());
    assertEquals(364 - 91, node.remaining().toDays(), "the intermediate expires first");
  }

  @Test
  void aBadRenewalDoesNotDelayARevocation() {
    NodeCertificates node = start(WITH_PEER, false);
    ca.run(
        ": >live.pem; revoke issuing live; openssl crl -in crl.pem -outform DER >der; mv der crl.pem");
    assertTrue(node.refresh());
    assertTrue(node.unusable().orElseThrow().endsWith("is revoked"));
    ca.run("cp good.pem live.pem");
    assertSays(
        "is revoked", assertThrows(CertificateFileException.class, () -> start(ALONE, true)));
  }

  @Test
  void aRevokedIntermediateCountsEvenIfThePeerOmitsIt() {
    ca.run("cat issuing.crt >>root.crt");
    NodeCertificates node = start(WITH_PEER, false);
    List<X509Certificate> leaf = node.store().credentials().path().subList(0, 1);
    ca.run("revoke root issuing");
    assertTrue(node.refresh());
    assertTrue(node.store().revocation(leaf).orElseThrow().contains("Example issuing"));
  }

  @Test
  void aRevokedCaInTheBundleMattersOnlyIfItIssuedTheCertificate() {
    ca.run("sign root retired /CN=retired basicConstraints=CA:true; cat retired.crt >>live.pem");
    NodeCertificates node = start(WITH_PEER, false);
    ca.run("revoke root retired");
    assertTrue(node.refresh());
    assertEquals(Optional.empty(), node.unusable());
    ca.run("revoke root issuing");
    assertTrue(node.refresh());
    assertTrue(node.unusable().orElseThrow().contains("Example issuing"));
  }

  @Test
  void aFormerIssuersCrlStillAppliesAndAllowsARestart() {
    NodeCertificates node = start(WITH_PEER, false);
    List<X509Certificate> former = node.store().credentials().presented();
    ca.run("mkdir other; (cd other; create_ca Other; issue_node live)");
    ca.run("cat other/root.crt >>root.crt; cp other/live.pem .");
    assertTrue(node.refresh());
    ca.run("revoke issuing live");
    assertTrue(node.refresh());
    assertTrue(node.store().revocation(former).isPresent());
    assertTrue(start(WITH_PEER, true).warnings().toString().contains("not signed by a known CA"));
  }

  @Test
  void aCrlOfASameNamedCaAppliesOnlyIfTheIssuerHasNone() {
    NodeCertificates node = start(WITH_PEER, false);
    ca.run("mkdir other; cd other; create_ca Example; revoke issuing ../live");
    ca.run("cat other/crl.pem >>crl.pem");
    assertTrue(node.refresh());
    assertEquals(Optional.empty(), node.unusable());
    ca.run("cp other/crl.pem .");
    assertTrue(node.refresh());
    assertTrue(node.unusable().isPresent());
  }

  @Test
  @Timeout(30)
  void aCaIsTrustedOnceItBecomesValid() {
    String soon =
        DateTimeFormatter.ofPattern("yyMMddHHmmssX")
            .withZone(ZoneOffset.UTC)
            .format(Clocks.system().instant().plusSeconds(2));
    ca.run("sign root next /CN=next basicConstraints=CA:true -startdate " + soon);
    ca.run("cat next.crt >>root.crt");
    NodeCertificates node = start(WITH_PEER, false);
    while (node.store().credentials().authorities().size() < 2) {
      assertFalse(Thread.currentThread().isInterrupted(), "the new CA is still not trusted");
      node.refresh();
    }
  }

  private void assertRejectedOnce(NodeCertificates node, String message) {
    Credentials before = node.store().credentials();
    assertFalse(node.refresh());
    assertFalse(node.refresh());
    assertTrue(node.reloadRejected());
    assertEquals(before, node.store().credentials());
    assertEquals(1, log.count(message));
  }

  private NodeCertificates start(String members, boolean hasData) {
    var config =
        ServerConfig.ofFlags(
            ca.flags("--node-id=n1", "--cluster-id=c", "--directory=" + ca.file("data"), members));
    return new NodeCertificates(config, hasData, () -> Clocks.system().instant().plus(ahead));
  }
}
