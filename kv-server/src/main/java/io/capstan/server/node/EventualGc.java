package io.capstan.server.node;

import io.capstan.error.CapstanException;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Stamper;
import io.capstan.server.clock.ExpiryClock;
import io.capstan.server.clock.PeerClocks;
import io.capstan.server.clock.SteadyClock;
import io.capstan.server.config.EventualConfig;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.eventual.ClockSkew;
import io.capstan.server.eventual.crdt.CrdtFolder;
import io.capstan.server.eventual.purge.Purge;
import io.capstan.server.eventual.purge.PurgeParticipant;
import io.capstan.server.eventual.remote.ReplicaRequests;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.eventual.slice.TombstoneGc;
import io.capstan.server.eventual.slice.TombstoneGcTask;
import io.capstan.server.strong.log.ReplicaRuntime;
import java.time.Duration;
import java.util.function.LongSupplier;

/** The wiring of tombstone GC and expiry in EVENTUAL keyspaces. */
final class EventualGc {
  private static final long DEFERRAL_MILLIS_MAX = Duration.ofMinutes(4).toMillis();

  /** The time from one round to the next under load, which does not depend on the retention. */
  private static final long ROUND_MILLIS = Duration.ofMinutes(2).toMillis();

  private final EventualReplicas replicas;
  private final ReplicaRuntime runtime;
  private final Duration purgeAfter;
  private final LongSupplier clock;
  private final PurgeParticipant participant;
  private final Purge purge;

  EventualGc(
      ServerConfig config,
      EventualReplicas replicas,
      ClockSkew skew,
      PeerClocks clocks,
      ReplicaRuntime runtime) {
    this.replicas = replicas;
    this.runtime = runtime;
    EventualConfig eventual = config.eventual();
    purgeAfter = Tuning.purgeAfter(config);
    Duration inFlight = Tuning.maxInFlightStampLag(config);
    clock =
        new SteadyClock(
            skew::nowMillis,
            purgeAfter.isZero() ? inFlight : purgeAfter,
            eventual.purgeStartDelay(),
            runtime.ticker());
    participant =
        new PurgeParticipant(
            replicas.storage.closed(),
            replicas.storage::hasLostRows,
            replicas.writer,
            () -> clock.getAsLong() - inFlight.minus(eventual.clockSkewMax()).toMillis(),
            replicas.storage.gcRefusal(),
            replicas.threads.bookkeeping());
    ExpiryClock expiry =
        new ExpiryClock(
            skew::nowMillis,
            clocks,
            eventual.clockSkewMax(),
            eventual.purgeStartDelay(),
            runtime.ticker());
    purge =
        new Purge(
            replicas.storage.closed(),
            replicas.writer,
            replicas.own,
            new CrdtFolder(
                replicas.byNode::folding,
                skew::nowMillis,
                eventual.clockSkewMax().multipliedBy(2),
                new Stamper(runtime.random()),
                runtime.replies()),
            // Release 2 shows expiry marks as deletes in watches, and they fail its GC rounds.
            () -> replicas.view.get().supports(Feature.EXPIRY_MARKS) ? expiry.expiredMillis() : 0,
            this::deferralMillis,
            replicas.timeout,
            runtime.ticker());
  }

  /** Returns how long expired values may wait for a round. Rounds do not expire CRDT entries. */
  private long deferralMillis(int keyspace) {
    EventualStorage storage = replicas.storage;
    boolean hasRoom = storage.spareBytes().getAsLong() > storage.rows().fileBytes();
    boolean isRoundSoon = !purgeAfter.isZero() && purgeAfter.toMillis() < DEFERRAL_MILLIS_MAX;
    return isRoundSoon && hasRoom && !replicas.view.get().eventual(keyspace).getSiblings()
        ? Math.min(DEFERRAL_MILLIS_MAX, purgeAfter.toMillis() + ROUND_MILLIS)
        : 0;
  }

  PurgeParticipant participant() {
    return participant;
  }

  /**
   * Starts the periodic task, whose rounds reach this node's own replica through {@code requests}.
   */
  TombstoneGcTask start(Decisions decisions, ReplicaRequests requests) {
    LongSupplier youngestMillis = () -> clock.getAsLong() - purgeAfter.toMillis();
    return new TombstoneGcTask(
        replicas.storage.closed(),
        purge,
        new TombstoneGc(
            replicas.view,
            decisions,
            replicas.storage.closed(),
            youngestMillis,
            purgeAfter,
            (node, request) ->
                node.equals(replicas.self)
                    ? requests.answer(request.build()).thenApply(EventualGc::accepted)
                    : replicas.links.replicate(node, request.setEpoch(replicas.view.get().epoch())),
            node -> replicas.byNode.of(node).orElseThrow(),
            replicas.storage.ioBudget(),
            replicas.timeout,
            runtime.ticker(),
            runtime.random()),
        youngestMillis,
        purgeAfter,
        replicas.slices::held,
        replicas.threads.purging(),
        runtime.timers());
  }

  /** Returns the response or throws its error, so that a local call behaves like a remote one. */
  private static ReplicaAnswer accepted(ReplicaAnswer answer) {
    if (answer.hasError()) {
      throw CapstanException.from(answer.getError());
    }
    return answer;
  }
}
