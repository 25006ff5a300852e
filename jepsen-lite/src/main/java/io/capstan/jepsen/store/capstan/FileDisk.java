package io.capstan.jepsen.store.capstan;

import io.capstan.jepsen.store.NodeDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * The disk of a server that runs with the fault {@code disk=FILE}. The file sets the condition, and
 * the server reports in {@code FILE.hits} which condition it encountered and how often.
 */
record FileDisk(FaultFile file) implements NodeDisk {
  /** Much longer than a normal sync, but shorter than an election timeout. */
  private static final int SLOW_MILLIS = 200;

  @Override
  public void set(Condition condition) {
    file.write(condition == Condition.WELL ? "" : word(condition));
  }

  @Override
  public boolean wasEncountered(Condition condition) {
    String hitReport = readHitReport();
    String word = word(condition) + " ";
    return hitReport.startsWith(word)
        && (condition == Condition.WELL || !hitReport.substring(word.length()).equals("0"));
  }

  private String readHitReport() {
    Path hits = file.path().resolveSibling(file.path().getFileName() + ".hits");
    try {
      return Files.readString(hits);
    } catch (NoSuchFileException notYet) {
      return "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String word(Condition condition) {
    return switch (condition) {
      case WELL -> "well";
      case FULL -> "full";
      case SLOW -> "slow " + SLOW_MILLIS;
      case FSYNC_FAILS -> "fsync-fails";
    };
  }
}
