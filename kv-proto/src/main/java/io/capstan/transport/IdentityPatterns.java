package io.capstan.transport;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The names that give a certificate an identity, such as {@code CN=node,DNS=*.db.example}. One
 * matching name is enough. A {@code *} matches within one label of a common or DNS name, or within
 * one segment of a URI. A wildcard in the certificate is an ordinary character, so a certificate
 * for {@code *.example} does not match {@code DNS=admin.example}.
 */
public record IdentityPatterns(List<Name> names) {
  /** The default identity of nodes. */
  public static final IdentityPatterns NODE =
      new IdentityPatterns(List.of(new Name(Field.CN, Certificates.NODE)));

  /** The part of a certificate that holds a name. */
  public enum Field {
    CN,
    DNS,
    URI
  }

  /** A pattern for one field. */
  public record Name(Field field, String pattern) {
    private static Name parse(String text) {
      String[] parts = text.strip().split("\\s*[=:]\\s*", 2);
      if (parts.length < 2 || parts[1].isEmpty()) {
        throw new IllegalArgumentException(text + " is not FIELD=name");
      }
      if (parts[1].matches("(?is).*[;\\s](CN|DNS|URI)\\s*[=:].*")) {
        throw new IllegalArgumentException("separate the names in " + text + " with commas");
      }
      return new Name(Field.valueOf(parts[0].toUpperCase(Locale.ROOT)), parts[1]);
    }

    private boolean isAmong(CertificateNames names) {
      return switch (field) {
        case CN ->
            names.common().stream().anyMatch(name -> CertificateNames.matches(pattern, name, '.'));
        case DNS ->
            names.dns().stream().anyMatch(name -> CertificateNames.matchesDns(pattern, name));
        case URI ->
            names.uris().stream().anyMatch(name -> CertificateNames.matches(pattern, name, '/'));
      };
    }
  }

  /** Parses a comma-separated list, or throws {@link IllegalArgumentException}. */
  public static IdentityPatterns parse(String text) {
    return new IdentityPatterns(Stream.of(text.split(",", -1)).map(Name::parse).toList());
  }

  public boolean match(CertificateNames certificate) {
    return names.stream().anyMatch(name -> name.isAmong(certificate));
  }

  @Override
  public String toString() {
    return names.stream()
        .map(name -> name.field() + "=" + name.pattern())
        .collect(Collectors.joining(","));
  }
}
