package io.capstan.client.retry;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.session.Stamps;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;

/**
 * The recovery of one write from a stamp that is in the future (quorums.md Q1). Confined to its
 * call.
 *
 * <p>A node also responds with CLOCK_SKEW if its own clock is wrong. A stamp therefore counts as
 * rejected only after a whole round of attempts, or the whole call, has failed.
 */
final class SkewRecovery {
  private final Stamps stamps;
  private final Envelope envelope;
  private final Request request;
  private final WriteState write;
  private boolean sawSkew;

  SkewRecovery(Stamps stamps, Envelope envelope, Request request, WriteState write) {
    this.stamps = stamps;
    this.envelope = envelope;
    this.request = request;
    this.write = write;
  }

  /** Records a node's error, and returns it with advice if the session may be its cause. */
  CapstanException refused(CapstanException error) {
    if (error.failure() != Failure.CLOCK_SKEW || !(write.identity() instanceof Identity.Stamped)) {
      return error;
    }
    sawSkew = true;
    long aheadMillis = stamps.millisAhead(envelope.token(request));
    return aheadMillis == 0
        ? error
        : CapstanException.of(
            Failure.CLOCK_SKEW,
            ("%s. The session has seen a stamp %d ms ahead of this client's clock, and its writes"
                    + " must be later; if the clocks are correct, start a new session")
                .formatted(error.error().getMessage(), aheadMillis));
  }

  /** Gives a rejected write an earlier stamp, if there is one now and no attempt was applied. */
  void roundFailed(ClusterView view) {
    if (sawSkew && write.identity() instanceof Identity.Stamped old) {
      sawSkew = false;
      stamps.rejected(old.parsed());
      if (!write.mayHaveHappened()) {
        Identity.Stamped fresh = envelope.stamped(view, request, stamps, old.isLater());
        if (fresh.parsed().compareTo(old.parsed()) < 0) {
          write.identify(fresh);
        }
      }
    }
  }

  void callFailed() {
    if (sawSkew && write.identity() instanceof Identity.Stamped stamped) {
      stamps.rejected(stamped.parsed());
    }
  }

  void callSucceeded() {
    if (write.identity() instanceof Identity.Stamped stamped) {
      stamps.accepted(stamped.parsed());
    }
  }
}
