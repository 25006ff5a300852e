package io.capstan.client.routing;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.transport.HttpProxy;
import io.capstan.util.TlsFailures;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The errors of a round in which no address returned the cluster view. An address that is merely
 * down must not hide what another one has revealed.
 *
 * @param errors the error of each address
 */
record ViewFailures(List<String> addresses, List<CapstanException> errors) {
  /** gRPC error texts that indicate a server other than a node's client port. */
  private static final List<String> OTHER_SERVICES =
      List.of("not SETTINGS", "Method not found", "HTTP status code");

  /** Error texts that indicate that no connection was made. */
  private static final List<String> UNREACHABLE =
      List.of("Connection refused", "No route to host", "unknown host");

  /** The gRPC error text when a node closes a connection that lacks the required TLS. */
  private static final String CLOSED = "Network closed for unknown reason";

  /**
   * Returns the error of the round. Rejected credentials are reported only now, because some nodes
   * may not know a new user yet.
   *
   * @param wasAccepted whether a node has accepted this client before, so that one rejection proves
   *     little
   */
  CapstanException summary(boolean wasAccepted) {
    int last = errors.size() - 1;
    return errors.stream()
        .skip(wasAccepted ? last : 0)
        .filter(error -> error.failure() == Failure.UNAUTHENTICATED)
        .findFirst()
        .orElseGet(() ->
            CapstanException.of(
                Failure.UNAVAILABLE,
                "none of %s %s; last error: %s%s%s"
                    .formatted(addresses, missing(), explained(last), earlier(last), proxy())));
  }

  private String missing() {
    return IntStream.range(0, errors.size()).allMatch(this::isUnreachable)
        ? "accepted a connection"
        : "returned the cluster view";
  }

  /** Describes the first of the most informative errors, unless the last one says as much. */
  private String earlier(int last) {
    int best = last;
    for (int index = 0; index < last; index++) {
      if (rank(index) > rank(best)) {
        best = index;
      }
    }
    return best == last ? "" : "; " + addresses.get(best) + ": " + explained(best);
  }

  private int rank(int index) {
    if (revealsMistake(index)) {
      return 2;
    }
    boolean isSilent = errors.get(index).failure() == Failure.DEADLINE_EXCEEDED;
    return isSilent || isUnreachable(index) ? 0 : 1;
  }

  private boolean isUnreachable(int index) {
    return UNREACHABLE.stream().anyMatch(message(index)::contains);
  }

  private boolean revealsMistake(int index) {
    String message = message(index);
    return !explanation(message).isEmpty() || TlsFailures.within(message).isPresent();
  }

  private String explained(int index) {
    return explanation(message(index)) + message(index);
  }

  private String message(int index) {
    // Fetching the view has no side effects, so its outcome is never unknown: the round is
    // UNAVAILABLE.
    return String.valueOf(errors.get(index).getMessage())
        .replaceFirst("^(OUTCOME_UNKNOWN|UNAVAILABLE): ", "");
  }

  private static String explanation(String message) {
    if (OTHER_SERVICES.stream().anyMatch(message::contains)) {
      return "this is not the client port of a node: ";
    }
    return message.contains(CLOSED) ? "the node may require TLS or a different certificate: " : "";
  }

  private String proxy() {
    return addresses.stream()
        .map(HttpProxy::jvmSettingFor)
        .flatMap(Optional::stream)
        .findFirst()
        .map(setting -> "; connections go through the proxy of " + setting)
        .orElse("");
  }
}
