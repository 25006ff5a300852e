package io.capstan.server.cluster.events;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.util.Sha256;
import io.capstan.v1.ClusterEvent;
import java.util.Locale;

/**
 * A {@link ClusterEvent} without its time. Every node that sees an event must describe it in the
 * same words, because the id is a hash of the text.
 */
record Event(Kind kind, String text, String opening, String subject) {
  enum Kind {
    ELECTION,
    FAILURE,
    RECOVERY,
    MOVE,
    SPLIT,
    CHANGE
  }

  static Event of(Kind kind, String text) {
    return new Event(kind, text, "", "");
  }

  /** Creates an event that a timeline may combine with others that have the same opening. */
  static Event inSeries(Kind kind, String opening, String subject, String detail) {
    return new Event(kind, opening + " " + subject + detail + ".", opening, subject);
  }

  ClusterEvent at(long timeMillis) {
    return ClusterEvent.newBuilder()
        .setTimeMillis(timeMillis)
        .setKind(kind.name().toLowerCase(Locale.ROOT))
        .setId(Sha256.hex(text.getBytes(UTF_8)).substring(0, 16))
        .setText(text)
        .setOpening(opening)
        .setSubject(subject)
        .build();
  }
}
