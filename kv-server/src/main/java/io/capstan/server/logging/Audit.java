package io.capstan.server.logging;

import io.capstan.runtime.Ticker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The audit log of administrative actions and denied requests. It is written to separate files. */
public final class Audit {
  static final String LOGGER = "io.capstan.audit";

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);

  private static final int LINE_MAX = 2_000;
  private static final RepeatedLines REFUSALS = new RepeatedLines(Ticker.system());

  private Audit() {}

  /** Records an authorized action. {@code address} is empty if unknown. */
  public static void allowed(String who, String address, String action) {
    LOG.info(
        "{}", sanitize("allowed: %s from %s: %s".formatted(who, describeAddress(address), action)));
  }

  /**
   * Records a denied action and the reason. Identical denials are logged once per minute with a
   * count, so that a caller cannot flood the log and rotate out other entries.
   */
  public static void refused(String who, String address, String action, String because) {
    String line =
        sanitize(
            "refused: %s from %s: %s: %s"
                .formatted(who, describeAddress(address), action, because));
    REFUSALS.note(line).ifPresent(noted -> LOG.warn("{}", noted));
  }

  /** Replaces control characters and truncates the text, so that it is one bounded line. */
  private static String sanitize(String text) {
    String line = text.replaceAll("\\p{Cntrl}", " ");
    return line.length() > LINE_MAX ? line.substring(0, LINE_MAX) + "…" : line;
  }

  private static String describeAddress(String address) {
    return address.isEmpty() ? "an unknown address" : address;
  }
}
