package io.capstan.jepsen.network;

import java.time.Duration;

/** A network fault that affects the traffic on a link. */
public sealed interface Disturbance {
  /** Blocks all traffic. */
  record Cut() implements Disturbance {}

  /**
   * Delays all traffic, preserving its order.
   *
   * @param delay the fixed delay
   * @param jitter the upper bound of an additional random delay, drawn for each chunk of data
   */
  record Delay(Duration delay, Duration jitter) implements Disturbance {}

  /** Drops each message with the given probability, from 0 to 1. */
  record Loss(double probability) implements Disturbance {}

  /** Duplicates each message with the given probability, from 0 to 1. */
  record Duplicate(double probability) implements Disturbance {}

  /** Swaps each message with the next one with the given probability, from 0 to 1. */
  record Reorder(double probability) implements Disturbance {}
}
