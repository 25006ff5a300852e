package io.capstan.client.fake;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.ClockRequest;
import io.capstan.peer.v1.ClockResponse;
import io.capstan.peer.v1.PeerGrpc;
import io.grpc.stub.StreamObserver;
import java.time.InstantSource;

/** The peer service's clock, which is the only time that releases 1 to 3 report. */
final class FakePeerClock extends PeerGrpc.PeerImplBase {
  volatile InstantSource source = InstantSource.system();
  volatile boolean secured;
  volatile boolean silent;

  @Override
  public void clock(ClockRequest request, StreamObserver<ClockResponse> response) {
    if (silent) {
      return;
    }
    if (secured) {
      response.onError(
          GrpcErrors.toStatus(
              CapstanException.of(Failure.PERMISSION_DENIED, "only for nodes").error()));
      return;
    }
    response.onNext(ClockResponse.newBuilder().setMillis(source.millis()).build());
    response.onCompleted();
  }
}
