package io.capstan.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CredentialsTest {
  /** A self-signed certificate that becomes valid in the year 2200. */
  private static final String NOT_YET_VALID =
      """
      -----BEGIN CERTIFICATE-----
      MIIBOzCB46ADAgECAghNc7AN7GdrbDAKBggqhkjOPQQDAjARMQ8wDQYDVQQDEwZm
      dXR1cmUwIhgPMjIwMDAxMDEwNDAyMjlaGA8yMjAwMDEwMjA0MDIyOVowETEPMA0G
      A1UEAxMGZnV0dXJlMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEMR85c3z4f7DU
      V7Ti8xDFFC68S6NonFXaZx+z8BMvklWb5K8NwvkNdVmwjqhNeyud3vhMhHQ86FAI
      zbRy4leyo6MhMB8wHQYDVR0OBBYEFGbm2h/6GWisPetTSKNF3hFdzomTMAoGCCqG
      SM49BAMCA0cAMEQCIFJ9MkhpNGRYk6oEOJw3e7HA9rydXy7YsyqHNIFs0+F5AiBx
      iSXf5uQkp+kEoPyMCIF53e+JwgtOlu9xQG/LD118rw==
      -----END CERTIFICATE-----
      """;

  @Test
  void aCaThatIsNotYetValidIsNotReportedAsMerelyExpired() {
    var failure =
        assertThrows(
            CertificateFileException.class,
            () ->
                new Credentials(
                    new TlsFiles(Path.of("ca.crt"), Optional.empty()),
                    file -> ByteString.copyFromUtf8(NOT_YET_VALID)));
    assertEquals(
        "ca.crt: the certificate 'CN=future' is not valid until 2200-01-01T04:02:29Z; check the clock",
        failure.getMessage());
  }
}
