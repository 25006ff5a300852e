package io.capstan.client.shell.local;

import io.capstan.transport.ChannelFactory;
import io.capstan.util.TlsFailures;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The lines of {@code kv status} about the nodes' certificates. */
final class CertificateStatus {
  private static final Duration EXPIRY_WARNING = Duration.ofDays(21);
  private static final long HANDSHAKE_SECONDS = 2;

  private CertificateStatus() {}

  /** Returns one line for each expiry time, earliest first, and none for nodes without TLS. */
  static List<String> expiries(List<GetNodeStatusResponse> nodes, Instant now) {
    Map<Long, String> byExpiry = new TreeMap<>();
    for (GetNodeStatusResponse node : nodes) {
      if (node.getCertificateExpiresMillis() != 0) {
        byExpiry.merge(
            node.getCertificateExpiresMillis(), node.getNodeId(), (a, b) -> a + ", " + b);
      }
    }
    return byExpiry.entrySet().stream()
        .map(each -> line(each.getValue(), Instant.ofEpochMilli(each.getKey()), now))
        .toList();
  }

  private static String line(String nodes, Instant expiry, Instant now) {
    Duration left = Duration.between(now, expiry);
    if (left.isNegative()) {
      return "certificate of %s: expired at %s; renew it".formatted(nodes, expiry);
    }
    String time =
        left.toDays() >= 2
            ? left.toDays() + " days"
            : left.toHours() + " h " + left.toMinutesPart() + " min";
    String advice = left.compareTo(EXPIRY_WARNING) < 0 ? "; renew it" : "";
    return "certificate of %s: expires at %s, in %s%s".formatted(nodes, expiry, time, advice);
  }

  /** Calls a node that did not answer again, and returns the cause if it is the TLS handshake. */
  static Optional<String> handshakeFailure(ChannelFactory channels, String address) {
    try {
      var unused =
          AdminGrpc.newBlockingStub(channels.open(address))
              .withDeadlineAfter(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
              .getCluster(GetClusterRequest.newBuilder().setKnowsSplits(true).build());
      return Optional.empty();
    } catch (StatusRuntimeException e) {
      return TlsFailures.describe(e);
    }
  }
}
