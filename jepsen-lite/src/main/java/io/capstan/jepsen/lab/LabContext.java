package io.capstan.jepsen.lab;

import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * The environment in which a seed runs.
 *
 * @param directory an empty directory for this seed; by default removed if the outcome is as
 *     expected, and kept otherwise
 * @param progress receives occasional human-readable progress lines
 * @param liveness collects the evidence for the liveness verdict
 */
public record LabContext(Path directory, Consumer<String> progress, LabLiveness liveness) {
  public LabContext(Path directory, Consumer<String> progress) {
    this(directory, progress, new LabLiveness());
  }
}
