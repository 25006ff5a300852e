package io.capstan.transport;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The common name and the subject alternative names of a certificate. */
public record CertificateNames(
    Optional<String> common, List<String> dns, List<String> uris, List<String> addresses) {
  // GeneralName tags (RFC 5280, section 4.2.1.6).
  private static final int DNS_TAG = 2;
  private static final int URI_TAG = 6;
  private static final int IP_TAG = 7;

  private static final Pattern IP_LITERAL = Pattern.compile("\\d+(\\.\\d+){3}|.*:.*");

  public static CertificateNames of(X509Certificate certificate) {
    return new CertificateNames(
        CommonNames.of(certificate),
        alternative(certificate, DNS_TAG),
        alternative(certificate, URI_TAG),
        alternative(certificate, IP_TAG));
  }

  private static List<String> alternative(X509Certificate certificate, int tag) {
    try {
      return Stream.ofNullable(certificate.getSubjectAlternativeNames())
          .flatMap(Collection::stream)
          .filter(name -> name.get(0).equals(tag))
          .map(name -> String.valueOf(name.get(1)))
          .toList();
    } catch (CertificateParsingException e) {
      return List.of();
    }
  }

  /** Predicts whether host name verification (RFC 2818) accepts these names for a host. */
  public boolean cover(String host) {
    if (IP_LITERAL.matcher(host).matches()) {
      try {
        return addresses.contains(InetAddress.getByName(host).getHostAddress());
      } catch (UnknownHostException malformed) {
        return false;
      }
    }
    String relative = host.replaceFirst("\\.$", "");
    return (dns.isEmpty() ? common.stream() : dns.stream())
        .anyMatch(name -> matchesDns(name, relative));
  }

  static boolean matchesDns(String pattern, String name) {
    return matches(pattern.toLowerCase(Locale.ROOT), name.toLowerCase(Locale.ROOT), '.');
  }

  /** Matches a pattern in which {@code *} stands for one or more characters but the separator. */
  static boolean matches(String pattern, String name, char separator) {
    if (!pattern.contains("*")) {
      return pattern.equals(name);
    }
    return name.matches(
        Stream.of(pattern.split("\\*", -1))
            .map(Pattern::quote)
            .collect(Collectors.joining("[^" + separator + "]+")));
  }

  @Override
  public String toString() {
    StringJoiner names = new StringJoiner(", ").setEmptyValue("no name");
    common.ifPresent(name -> names.add("CN=" + name));
    dns.forEach(name -> names.add("DNS=" + name));
    uris.forEach(name -> names.add("URI=" + name));
    addresses.forEach(name -> names.add("IP=" + name));
    return names.toString();
  }
}
