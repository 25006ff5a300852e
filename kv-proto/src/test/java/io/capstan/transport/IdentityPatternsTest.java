package io.capstan.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IdentityPatternsTest {
  private static final CertificateNames NAMES =
      new CertificateNames(
          Optional.of("db-1"),
          List.of("N1.db.example", "*.web.example"),
          List.of("spiffe://example/ns/db"),
          List.of("127.0.0.1", "0:0:0:0:0:0:0:1"));

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CN=db-1",
        "cn = db-*",
        "CN=other, DNS:*.DB.example",
        "DNS=*.web.example",
        "URI=spiffe://example/*/db"
      })
  void oneMatchingNameIsEnough(String patterns) {
    assertTrue(IdentityPatterns.parse(patterns).match(NAMES));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CN=db",
        "CN=DB-1",
        "DNS=db-1",
        "DNS=*.example",
        "DNS=*.db",
        "DNS=*.d..example",
        "DNS=admin.web.example",
        "URI=spiffe://example/*"
      })
  void aSimilarNameDoesNotMatch(String patterns) {
    assertFalse(IdentityPatterns.parse(patterns).match(NAMES));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node",
        "",
        "CN=",
        "CN=a;CN=b",
        "CN=a dns=b",
        "CN=node,O=Example",
        "spiffe://example"
      })
  void aMalformedListIsRefused(String patterns) {
    assertThrows(IllegalArgumentException.class, () -> IdentityPatterns.parse(patterns));
  }

  @ParameterizedTest
  @CsvSource({
    "a.web.example,true",
    "n1.db.example.,true",
    "::1,true",
    "127.0.0.2,false",
    "a.b.web.example,false",
    "db-1,false"
  })
  void hostsAreCoveredAsInHttps(String host, boolean covered) {
    assertEquals(covered, NAMES.cover(host));
  }
}
