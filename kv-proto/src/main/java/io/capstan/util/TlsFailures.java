package io.capstan.util;

import java.security.cert.CertificateException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Plain descriptions of TLS failures, which the TLS engines bury in their causes and alert names.
 */
public final class TlsFailures {
  private static final String PREFIX = "the TLS handshake failed: ";
  private static final String REJECTED = "the peer rejected our certificate";

  /** The explanations by a fragment of the engine's message, in lowercase. The first match wins. */
  private static final List<Map.Entry<String, String>> MESSAGES =
      List.of(
          Map.entry("not an ssl/tls record", "the peer does not use TLS"),
          Map.entry("wrong_version_number", "the peer does not use TLS"),
          Map.entry("certificate_expired", REJECTED + " as expired or not yet valid"),
          Map.entry("certificate_revoked", REJECTED + " as revoked"),
          Map.entry("unknown_ca", REJECTED + ": unknown CA, or a missing intermediate certificate"),
          Map.entry("unsupported_certificate", REJECTED + " for its key usage"),
          Map.entry("bad_certificate", REJECTED + ", probably for its host name or identity"),
          Map.entry("certificate_unknown", REJECTED + "; check its CA, host name and dates"),
          Map.entry("no_common_signature_algorithms", "the peer does not support our key type"));

  private TlsFailures() {}

  /** Describes a failure in one line, or returns empty if TLS did not cause it. */
  public static Optional<String> describe(@Nullable Throwable failure) {
    return find(failure, CertificateException.class)
        .or(() -> find(failure, SSLHandshakeException.class).map(text -> known(text).orElse(text)))
        .or(() -> find(failure, SSLException.class).flatMap(TlsFailures::known))
        .map(cause -> PREFIX + cause.replaceAll("\\p{Cntrl}", " "));
  }

  /** Returns the part of an error message that {@link #describe} produced, if any. */
  public static Optional<String> within(String message) {
    int start = message.indexOf(PREFIX);
    return start < 0 ? Optional.empty() : Optional.of(message.substring(start));
  }

  private static Optional<String> find(@Nullable Throwable failure, Class<?> type) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (type.isInstance(cause)) {
        return Optional.ofNullable(cause.getMessage());
      }
    }
    return Optional.empty();
  }

  private static Optional<String> known(String message) {
    String lowercase = message.toLowerCase(Locale.ROOT);
    return MESSAGES.stream()
        .filter(each -> lowercase.contains(each.getKey()))
        .map(Map.Entry::getValue)
        .findFirst();
  }
}
