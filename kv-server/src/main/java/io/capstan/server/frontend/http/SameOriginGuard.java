package io.capstan.server.frontend.http;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.observability.logging.Audit;
import java.util.Collection;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The guard against cross-site requests from other pages that are open in a developer's browser.
 * Immutable.
 *
 * <p>A foreign page is detected by its Origin header. With DNS rebinding the origin matches, but
 * the Host header is not one of this node's names. IP addresses are always accepted because they
 * cannot be rebound.
 *
 * @param names the node's host names, in lower case; {@code *.example.com} stands for all
 *     subdomains, and {@code *} for any name
 */
public record SameOriginGuard(Set<String> names) {
  public SameOriginGuard {
    names = Set.copyOf(names);
  }

  /** Returns a guard that accepts the given host names and {@code localhost}. */
  public static SameOriginGuard of(Collection<String> names) {
    return new SameOriginGuard(
        Stream.concat(Stream.of("localhost"), names.stream())
            .map(name -> name.toLowerCase(Locale.ROOT))
            .collect(Collectors.toSet()));
  }

  private static final Pattern ADDRESS =
      Pattern.compile("\\d+\\.\\d+\\.\\d+\\.\\d+|\\[[0-9a-f:.]+]");

  private static final Pattern SCHEME = Pattern.compile("(?i)^https?://");

  /** Throws PERMISSION_DENIED if the Host or Origin header shows a cross-site request. */
  public void check(WebRequest request) {
    check(
        String.join(",", request.headerValues("Host")),
        request.header("Origin"),
        request.address(),
        request.rawPath());
  }

  /** Checks the values of the two headers. {@code action} is for the audit log. */
  public void check(String host, String origin, String address, String action) {
    String name = nameOf(host);
    if (!isKnown(name) && (host.isEmpty() || host.contains(","))) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, "send exactly one Host header");
    }
    if (!isKnown(name)) {
      throw refusal(
          address,
          action,
          "this node is not known as \"%s\"; use its IP address, or add the name to the setting http-allowed-hosts"
              .formatted(name));
    }
    if (!origin.isEmpty() && !SCHEME.matcher(origin).replaceFirst("").equalsIgnoreCase(host)) {
      throw refusal(
          address, action, "cross-origin requests from %s are not allowed".formatted(origin));
    }
  }

  /** Returns a Host header in lower case, without its port and its trailing dot. */
  private static String nameOf(String host) {
    int digits = host.length();
    while (digits > 0 && host.charAt(digits - 1) >= '0' && host.charAt(digits - 1) <= '9') {
      digits--;
    }
    int end = host.startsWith(":", digits - 1) ? digits - 1 : host.length();
    return host.substring(0, host.startsWith(".", end - 1) ? end - 1 : end)
        .toLowerCase(Locale.ROOT);
  }

  private boolean isKnown(String name) {
    return names.contains(name)
        || ADDRESS.matcher(name).matches()
        || names.stream()
            .anyMatch(known -> known.startsWith("*") && name.endsWith(known.substring(1)));
  }

  private static CapstanException refusal(String address, String action, String reason) {
    Audit.refused("a page", address, action, reason);
    return CapstanException.of(Failure.PERMISSION_DENIED, reason);
  }
}
