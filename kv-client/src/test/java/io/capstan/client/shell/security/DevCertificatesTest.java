package io.capstan.client.shell.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.transport.CertificateFileException;
import io.capstan.transport.Certificates;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.NettyChannels;
import io.capstan.transport.TlsChannels;
import io.capstan.transport.TlsFiles;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetClusterRequest;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.TlsServerCredentials.ClientAuth;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DevCertificatesTest {
  @TempDir private static Path originals;
  @TempDir private Path directory;
  private DevCertificates certificates;
  private Server server;

  @BeforeAll
  static void make() {
    DevCertificates own = new DevCertificates(originals.resolve("own"));
    assertTrue(own.makeAuthority());
    own.makeNode(List.of("db.example", "10.1.2.3"));
    own.makeUser("alice");
    own.makeUser("alice"); // reissued, as after expiry
    DevCertificates foreign = new DevCertificates(originals.resolve("foreign"));
    assertTrue(foreign.makeAuthority());
    foreign.makeUser("alice");
  }

  @BeforeEach
  void start() throws IOException {
    certificates = new DevCertificates(directory);
    for (String name : List.of("ca.crt", "node.crt", "node.key", "alice.crt", "alice.key")) {
      Files.copy(originals.resolve("own").resolve(name), directory.resolve(name));
    }
    Certificates node = Certificates.load(certificates.of("node").orElseThrow());
    server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TlsServerCredentials.newBuilder()
                    .keyManager(node.identity().orElseThrow())
                    .trustManager(node.hosts())
                    .clientAuth(ClientAuth.REQUIRE)
                    .build())
            .build()
            .start();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  @Test
  void aCertificateSignedByTheCaIsAccepted() {
    assertEquals(Status.Code.UNIMPLEMENTED, call(certificates.of("alice").orElseThrow()));
  }

  @Test
  void aMissingOrUntrustedCertificateIsRejected() {
    DevCertificates foreign = new DevCertificates(originals.resolve("foreign"));
    TlsFiles known = certificates.of("alice").orElseThrow();

    assertEquals(
        Status.Code.UNAVAILABLE, call(new TlsFiles(known.authorities(), Optional.empty())));
    assertEquals(
        Status.Code.UNAVAILABLE,
        call(new TlsFiles(known.authorities(), foreign.of("alice").orElseThrow().identity())));
    assertEquals(Status.Code.UNAVAILABLE, call(foreign.of("alice").orElseThrow()));
  }

  @Test
  void thePeerTrustManagerAcceptsOnlyNodeCertificates() throws IOException, CertificateException {
    Certificates user = Certificates.load(certificates.of("alice").orElseThrow());
    ChannelFactory channels =
        new NettyChannels(
            1,
            TlsChannelCredentials.newBuilder()
                .keyManager(user.identity().orElseThrow())
                .trustManager(user.nodes())
                .build());

    assertEquals(Status.Code.UNIMPLEMENTED, call(channels));

    try (var in = Files.newInputStream(directory.resolve("alice.crt"))) {
      X509Certificate[] alice = {
        (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in)
      };
      user.hosts().checkClientTrusted(alice, "EC"); // valid as a user
      assertThrows(CertificateException.class, () -> user.nodes().checkClientTrusted(alice, "EC"));
    }
  }

  @Test
  void aReloadSucceedsOnlyWhenKeyAndCertificateMatch() throws IOException {
    TlsFiles files = certificates.of("alice").orElseThrow();
    Certificates alice = Certificates.load(files);
    assertFalse(alice.refresh());

    Files.writeString(files.identity().orElseThrow().key(), "half a key");
    assertThrows(CertificateFileException.class, alice::refresh);

    replace(files.identity().orElseThrow().key(), "node.key");
    assertThrows(CertificateFileException.class, alice::refresh); // mismatched key

    replace(files.identity().orElseThrow().certificate(), "node.crt");
    assertTrue(alice.refresh());
  }

  @Test
  void aMalformedKeyFileIsReportedWithItsPath() throws IOException {
    TlsFiles files = certificates.of("alice").orElseThrow();
    Path key = files.identity().orElseThrow().key();
    Files.writeString(key, "-----BEGIN EC PRIVATE KEY-----\n");

    var failure = assertThrows(CertificateFileException.class, () -> Certificates.load(files));

    assertTrue(
        String.valueOf(failure.getMessage())
            .startsWith(key + ": the EC PRIVATE KEY block has no END"),
        failure::getMessage);
  }

  private void replace(Path file, String by) throws IOException {
    Files.copy(directory.resolve(by), file, StandardCopyOption.REPLACE_EXISTING);
  }

  private Status.Code call(TlsFiles files) {
    return call(new TlsChannels(1, files, Optional.empty()));
  }

  private Status.Code call(ChannelFactory factory) {
    try (ChannelFactory channels = factory) {
      var stub = AdminGrpc.newBlockingStub(channels.open("localhost:" + server.getPort()));
      return assertThrows(
              StatusRuntimeException.class,
              () -> stub.getCluster(GetClusterRequest.getDefaultInstance()))
          .getStatus()
          .getCode();
    }
  }
}
