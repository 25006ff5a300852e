package io.capstan.server.strong.log;

import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Ticker;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.strong.scheduling.ShardScheduler;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.random.RandomGenerator;

/**
 * The clocks, executors and hooks shared by a node's replicas.
 *
 * @param ticker the monotonic clock against which deadlines are measured
 * @param clock the wall clock
 * @param timers the scheduler for timeouts; tasks must be short
 * @param replies completes callers' futures, which keeps their callbacks off the apply and network
 *     threads
 * @param random a thread-safe source of nonces
 * @param events the listener for metrics
 * @param logDisk the hook that runs before each log sync
 * @param shardClock the wall clock, checked against the other nodes
 * @param scheduler schedules the rounds of all shards on {@code timers} and {@code replies}
 * @param diskStalls times the disk writes of all replicas
 * @param roundTrips the distances to the other members, by node id
 */
public record ReplicaRuntime(
    Ticker ticker,
    InstantSource clock,
    ScheduledExecutorService timers,
    Executor replies,
    RandomGenerator random,
    ReplicaEvents events,
    LogDisk logDisk,
    ShardClock shardClock,
    ShardScheduler scheduler,
    DiskStalls diskStalls,
    RoundTrips roundTrips) {
  /** Creates the runtime of a node. */
  public ReplicaRuntime(
      Ticker ticker,
      InstantSource clock,
      ScheduledExecutorService timers,
      Executor replies,
      RandomGenerator random,
      ReplicaEvents events,
      LogDisk logDisk,
      ShardClock shardClock) {
    this(
        ticker,
        clock,
        timers,
        replies,
        random,
        events,
        logDisk,
        shardClock,
        ShardScheduler.create(ticker, timers, replies),
        new DiskStalls(),
        new RoundTrips());
  }

  public ReplicaRuntime with(RoundTrips measured) {
    return new ReplicaRuntime(
        ticker,
        clock,
        timers,
        replies,
        random,
        events,
        logDisk,
        shardClock,
        scheduler,
        diskStalls,
        measured);
  }

  /** Creates a runtime whose shards trust the local clock. */
  public ReplicaRuntime(
      Ticker ticker,
      InstantSource clock,
      ScheduledExecutorService timers,
      Executor replies,
      RandomGenerator random,
      ReplicaEvents events,
      LogDisk logDisk) {
    this(ticker, clock, timers, replies, random, events, logDisk, ShardClock.unchecked(clock));
  }
}
