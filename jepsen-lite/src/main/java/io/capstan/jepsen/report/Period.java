package io.capstan.jepsen.report;

import java.util.List;

/**
 * A category of requests, by whether a fault was active and which side the client was on.
 *
 * @param key the key in a lane's service map
 * @param label the human-readable name
 */
record Period(String key, String label) {
  private static final List<Period> ALL =
      List.of(
          new Period("healthy", "no fault"),
          new Period("majority", "majority side"),
          new Period("minority", "minority side"),
          new Period("fault", "fault without partition"));

  /** Returns the periods in which any lane made a request. */
  static List<Period> of(List<LaneFacts> lanes) {
    return ALL.stream()
        .filter(
            one -> lanes.stream().anyMatch(lane -> lane.result().service().containsKey(one.key())))
        .toList();
  }
}
