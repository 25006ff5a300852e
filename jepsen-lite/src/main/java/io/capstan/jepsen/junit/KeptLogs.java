package io.capstan.jepsen.junit;

import java.nio.file.Path;

/** A suppressed exception that adds the location of the nodes' logs to a test failure. */
final class KeptLogs extends RuntimeException {
  private static final long serialVersionUID = 1;

  KeptLogs(Path directory) {
    super("the nodes' logs are kept: " + directory + "/*/console.log", null, false, false);
  }
}
