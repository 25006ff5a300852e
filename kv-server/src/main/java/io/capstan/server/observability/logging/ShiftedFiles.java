package io.capstan.server.observability.logging;

import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * A rolling policy that increments the number of each rotated file and drops the oldest. Logback's
 * own policy treats the directory name as part of its pattern, and fails if the name contains a
 * percent sign.
 */
final class ShiftedFiles extends RollingPolicyBase {
  private final Path current;
  private final int kept;

  ShiftedFiles(Path current, int kept) {
    this.current = current;
    this.kept = kept;
  }

  @Override
  public void rollover() {
    try {
      for (int number = kept; number > 0; number--) {
        Path younger = number == 1 ? current : closed(number - 1);
        if (Files.exists(younger)) {
          Files.move(younger, closed(number), StandardCopyOption.REPLACE_EXISTING);
        }
      }
    } catch (IOException e) {
      throw new RolloverFailure("cannot rename the log files beside " + current, e);
    }
  }

  private Path closed(int number) {
    String name = String.valueOf(current.getFileName()).replaceFirst("log$", number + ".log");
    return current.resolveSibling(name);
  }

  @Override
  public String getActiveFileName() {
    return current.toString();
  }
}
