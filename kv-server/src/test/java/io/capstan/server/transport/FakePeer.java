package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.ClockRequest;
import io.capstan.peer.v1.ClockResponse;
import io.capstan.peer.v1.HelloRequest;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.peer.v1.JoinRequest;
import io.capstan.peer.v1.JoinResponse;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.peer.v1.ProposeRequest;
import io.capstan.peer.v1.ProposeResponse;
import io.capstan.peer.v1.ReplicaAnswers;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.grpc.stub.StreamObserver;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A peer that returns a given greeting, echoes term checks and proposals, and counts hellos. */
final class FakePeer extends PeerGrpc.PeerImplBase {
  final AtomicInteger hellos = new AtomicInteger();

  /** The acknowledgments of replica writes, which are sent only when a test runs them. */
  final Queue<Runnable> syncs = new ConcurrentLinkedQueue<>();

  /** Replaces the response to clock requests, if set. */
  volatile @Nullable Runnable onClock;

  private final Greeting greeting;
  private volatile boolean silent;
  private volatile @Nullable CapstanException refusal;
  private volatile @Nullable CapstanException helloRefusal;

  FakePeer(Greeting greeting) {
    this.greeting = greeting;
  }

  /** Sets whether proposals and replica requests go unanswered. */
  FakePeer silent(boolean yes) {
    silent = yes;
    return this;
  }

  /** Makes all later proposals fail. */
  FakePeer refusing(CapstanException with) {
    refusal = with;
    return this;
  }

  /** Makes all later hello requests fail. */
  FakePeer refusingHello(CapstanException with) {
    helloRefusal = with;
    return this;
  }

  @Override
  public void hello(HelloRequest request, StreamObserver<HelloResponse> observer) {
    hellos.incrementAndGet();
    CapstanException with = helloRefusal;
    if (with != null) {
      observer.onError(GrpcErrors.toStatus(with.error()));
      return;
    }
    answer(
        observer,
        HelloResponse.newBuilder()
            .setClusterId(greeting.clusterId())
            .setNode(greeting.self())
            .setFormats(greeting.formats().toProto())
            .build());
  }

  @Override
  public void clock(ClockRequest request, StreamObserver<ClockResponse> observer) {
    Runnable instead = onClock;
    if (instead == null) {
      super.clock(request, observer);
    } else {
      instead.run();
    }
  }

  @Override
  public void termCheck(TermCheckRequest request, StreamObserver<TermCheckResponse> observer) {
    answer(observer, TermCheckResponse.newBuilder().setNonce(request.getNonce()).build());
  }

  @Override
  public void propose(ProposeRequest request, StreamObserver<ProposeResponse> observer) {
    CapstanException with = refusal;
    if (with != null) {
      observer.onError(GrpcErrors.toStatus(with.error()));
    } else if (!silent) {
      answer(observer, ProposeResponse.newBuilder().setResult(request.getCommand()).build());
    }
  }

  /** Responds to each read with a row whose value is the key. */
  @Override
  public StreamObserver<ReplicaFrame> replicate(StreamObserver<ReplicaAnswers> observer) {
    return new StreamObserver<>() {
      @Override
      public void onNext(ReplicaFrame frame) {
        var answers = ReplicaAnswers.newBuilder().setFormat(frame.getFormat());
        for (ReplicaRequest request : frame.getRequestsList()) {
          if (request.hasMutation()) {
            var stored = ReplicaAnswers.newBuilder();
            stored.addAnswersBuilder().setId(request.getId());
            syncs.add(() -> observer.onNext(stored.build()));
            continue;
          }
          answers
              .addAnswersBuilder()
              .setId(request.getId())
              .getRowBuilder()
              .setPayload(request.getRead());
        }
        if (!silent && answers.getAnswersCount() > 0) {
          observer.onNext(answers.build());
        }
      }

      @Override
      public void onError(Throwable thrown) {}

      @Override
      public void onCompleted() {
        observer.onCompleted();
      }
    };
  }

  @Override
  public void join(JoinRequest request, StreamObserver<JoinResponse> observer) {
    answer(observer, JoinResponse.newBuilder().addMembers(request.getNode()).build());
  }

  private static <T> void answer(StreamObserver<T> observer, T response) {
    observer.onNext(response);
    observer.onCompleted();
  }
}
