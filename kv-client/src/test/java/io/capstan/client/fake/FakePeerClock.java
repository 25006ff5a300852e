package io.capstan.client.fake;

import io.capstan.peer.v1.ClockRequest;
import io.capstan.peer.v1.ClockResponse;
import io.capstan.peer.v1.PeerGrpc;
import io.grpc.stub.StreamObserver;
import java.time.InstantSource;

/** The peer service's clock, which is the only time that releases 1 to 3 report. */
final class FakePeerClock extends PeerGrpc.PeerImplBase {
  volatile InstantSource source = InstantSource.system();

  @Override
  public void clock(ClockRequest request, StreamObserver<ClockResponse> response) {
    response.onNext(ClockResponse.newBuilder().setMillis(source.millis()).build());
    response.onCompleted();
  }
}
