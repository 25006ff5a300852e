package io.capstan.jepsen.nemesis;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** A fault in which a disk or connection stops responding without reporting an error. */
public enum StallFault {
  DISK_HANG("a node's disk completes no sync"),
  DISK_HANG_LEADER("the leader's disk completes no sync"),
  DISK_VERY_SLOW("every sync of a node's disk takes 2.1 s longer"),
  DISK_VERY_SLOW_ALL("every sync of every disk takes 2.1 s longer"),
  CONNECTION_DROP("established connections go silent forever; new ones work");

  /** The time that a request may need while every disk is very slow. */
  public static final Duration SLOW_REQUEST_MAX = Duration.ofSeconds(20);

  static final Duration SLOW_SYNC = Duration.ofMillis(2_100);

  private final String description;

  StallFault(String description) {
    this.description = description;
  }

  /** Returns the stall fault with this name, if there is one. */
  public static Optional<StallFault> of(String fault) {
    return Stream.of(values()).filter(each -> each.word().equals(fault)).findFirst();
  }

  /** Returns the name used on the command line. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  public boolean delaysSyncs() {
    return this != CONNECTION_DROP;
  }

  String description() {
    return description;
  }
}
