package io.capstan.jepsen.cluster;

import java.util.Optional;

/** The platform check of the features that work only on Linux. */
public final class Linux {
  private Linux() {}

  /**
   * Returns why a feature is unavailable and what to do instead, or empty on Linux.
   *
   * @param feature a singular noun phrase
   * @param alternative an imperative clause, such as "use --backend proxy"
   */
  public static Optional<String> missing(String feature, String alternative) {
    String system = System.getProperty("os.name", "unknown");
    return system.equals("Linux")
        ? Optional.empty()
        : Optional.of(
            "%s needs Linux, but this is %s; %s, or use a Linux container or virtual machine"
                .formatted(feature, system, alternative));
  }

  /** Throws {@link IllegalStateException} with the message of {@link #missing}, if there is one. */
  public static void require(String feature, String alternative) {
    missing(feature, alternative)
        .ifPresent(reason -> {
          throw new IllegalStateException(reason);
        });
  }
}
