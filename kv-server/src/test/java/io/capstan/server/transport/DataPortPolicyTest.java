package io.capstan.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.peer.v1.PeerGrpc;
import io.capstan.peer.v1.ShareCheckpointRequest;
import io.capstan.server.transport.budget.BoundedParser;
import io.capstan.server.transport.budget.PortPolicy;
import io.capstan.v1.ReadCheckpointResponse;
import org.junit.jupiter.api.Test;

class DataPortPolicyTest {
  private final DataPortPolicy policy = new DataPortPolicy();

  @Test
  void aSharedCheckpointMayListTheFilesOfALargeStore() {
    var request = ShareCheckpointRequest.newBuilder();
    for (int file = 100_000; file < 120_000; file++) {
      request.getKeepBuilder().addFilesBuilder().setName(file + ".sst");
    }
    var method = PeerGrpc.getShareCheckpointMethod();
    var parser = new BoundedParser<>(method, policy.parsedBytesMax(method));

    assertEquals(
        request.build(), parser.parse(request.build().toByteString().newInput(), bytes -> {}));
  }

  @Test
  void otherReadsDoNotCrowdOutABackup() {
    assertEquals(
        PortPolicy.Charge.REQUIRED, policy.chargeFor(ReadCheckpointResponse.getDefaultInstance()));
  }
}
