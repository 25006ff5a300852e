package io.capstan.server.admin.playground;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.logging.Audit;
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
 * @param names the node's host names, in lower case
 */
record SameOriginGuard(Set<String> names) {
  SameOriginGuard {
    names = Set.copyOf(names);
  }

  /** Returns a guard that accepts the given host names and {@code localhost}. */
  static SameOriginGuard of(String... names) {
    return new SameOriginGuard(
        Stream.concat(Stream.of("localhost"), Stream.of(names))
            .map(name -> name.toLowerCase(Locale.ROOT))
            .collect(Collectors.toSet()));
  }

  private static final Pattern ADDRESS =
      Pattern.compile("\\d+\\.\\d+\\.\\d+\\.\\d+|\\[[0-9a-f:.]+]");
  private static final Pattern PORT = Pattern.compile(":\\d*$");
  private static final Pattern SCHEME = Pattern.compile("^https?://");

  /** Throws PERMISSION_DENIED if the Host or Origin header shows a cross-site request. */
  void check(PostRequest request) {
    String host = request.host().toLowerCase(Locale.ROOT);
    String name = PORT.matcher(host).replaceFirst("");
    if (!ADDRESS.matcher(name).matches() && !names.contains(name)) {
      refuse(
          request,
          "this node is not known as \"%s\"; open its console by its address".formatted(name));
    }
    String origin = request.origin().toLowerCase(Locale.ROOT);
    if (!origin.isEmpty() && !SCHEME.matcher(origin).replaceFirst("").equals(host)) {
      refuse(request, "cross-origin requests from %s are not allowed".formatted(request.origin()));
    }
  }

  private static void refuse(PostRequest request, String because) {
    Audit.refused("a page", request.address(), request.path(), because);
    throw CapstanException.of(Failure.PERMISSION_DENIED, because);
  }
}
