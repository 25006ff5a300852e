package io.capstan.client.fake;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.v1.Error;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestFrame;

/** A fake node's scripted handling of one operation. */
public interface Behaviour {
  void handle(RequestFrame.Item item, FakeNode.Link link);

  /** Serves the operation as a real node would. */
  static Behaviour honest() {
    return (item, link) -> link.answer(item, link.serve(item));
  }

  /** Responds with a fixed outcome, regardless of the stored rows. */
  static Behaviour answer(Outcome outcome) {
    return (item, link) -> link.answer(item, outcome);
  }

  static Behaviour refuse(Failure failure) {
    return refuse(failure, "");
  }

  static Behaviour refuse(Failure failure, String tryNode) {
    return (item, link) ->
        link.answer(
            item,
            Outcome.newBuilder()
                .setError(
                    Error.newBuilder()
                        .setCode(failure.proto())
                        .setMessage("as scripted")
                        .setTryNode(tryNode))
                .build());
  }

  /** Reports a put or delete as superseded by a later write, without applying it. */
  static Behaviour supersede() {
    return (item, link) -> {
      var outcome = Outcome.newBuilder();
      ByteString version = ByteString.copyFromUtf8("lost");
      if (item.getOperation().hasPut()) {
        outcome.getPutBuilder().setVersion(version).setSuperseded(true);
      } else {
        outcome.getDeleteBuilder().setVersion(version).setExisted(true).setSuperseded(true);
      }
      link.answer(item, outcome.build());
    };
  }

  /** Breaks the stream without applying the operation. */
  static Behaviour breakStream() {
    return (item, link) -> link.breakOff();
  }

  static Behaviour applyThenBreakStream() {
    return (item, link) -> {
      link.serve(item);
      link.breakOff();
    };
  }

  /** Accepts the operation and never responds. */
  static Behaviour silent() {
    return (item, link) -> {};
  }

  /** Holds the operation until {@link FakeNode#answerHeld} is called. */
  static Behaviour held() {
    return (item, link) -> link.hold(item);
  }

  static Behaviour answerTwice() {
    return (item, link) -> {
      Outcome outcome = link.serve(item);
      link.answer(item, outcome);
      link.answer(item, outcome);
    };
  }
}
