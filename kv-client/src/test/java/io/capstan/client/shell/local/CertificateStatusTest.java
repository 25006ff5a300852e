package io.capstan.client.shell.local;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.GetNodeStatusResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class CertificateStatusTest {
  @Test
  void nodesAreGroupedByExpiryAndPlaintextNodesAreOmitted() {
    var nodes =
        List.of(node("n1", 92), node("n2", 3), node("n3", 92), node("n4", 0), node("n5", 1));
    assertEquals(
        List.of(
            "certificate of n5: expired at 1970-01-02T00:00:00Z; renew it",
            "certificate of n2: expires at 1970-01-04T00:00:00Z, in 24 h 0 min; renew it",
            "certificate of n1, n3: expires at 1970-04-03T00:00:00Z, in 90 days"),
        CertificateStatus.expiries(nodes, Instant.EPOCH.plus(Duration.ofDays(2))));
  }

  private static GetNodeStatusResponse node(String id, int expiryDay) {
    return GetNodeStatusResponse.newBuilder()
        .setNodeId(id)
        .setCertificateExpiresMillis(Duration.ofDays(expiryDay).toMillis())
        .build();
  }
}
