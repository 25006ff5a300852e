package io.capstan.server.strong.shard;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The wall-clock time of each shard's last consistency check, saved so that restarts do not
 * postpone the next one. The file is advisory: without it, the interval starts again. Thread-safe.
 */
public final class CheckSchedule {
  private static final Logger LOG = LoggerFactory.getLogger(CheckSchedule.class);
  private static final Pattern LINE = Pattern.compile("(?m)^(\\d{1,9}) (\\d{1,18})$");

  private final FileOps files;
  private final Path file;
  private final Duration interval;
  private final InstantSource clock;
  private final Executor writer;
  private final Map<Integer, Long> finishedMillis = new ConcurrentHashMap<>();
  // Not saved, so that a check that a restart interrupts is repeated.
  private final Map<Integer, Long> startedMillis = new ConcurrentHashMap<>();

  /** Loads the schedule from a directory. Tasks on {@code writer} block on the disk. */
  public CheckSchedule(
      FileOps files, Path directory, Duration interval, InstantSource clock, Executor writer) {
    this.files = files;
    this.file = directory.resolve("CHECKED");
    this.interval = interval;
    this.clock = clock;
    this.writer = writer;
    try {
      LINE.matcher(new String(files.read(file).orElse(new byte[0]), US_ASCII))
          .results()
          .forEach(line ->
              finishedMillis.put(Integer.valueOf(line.group(1)), Long.valueOf(line.group(2))));
    } catch (IOException e) {
      LOG.warn("Cannot read {}; the next consistency checks may be late", file, e);
    }
  }

  /** Returns true and notes the start if a check is due. A new shard is due after one interval. */
  boolean tryStart(int shard) {
    if (!finishedMillis.containsKey(shard)) {
      finished(shard);
    }
    if (isRecent(finishedMillis.get(shard)) || isRecent(startedMillis.get(shard))) {
      return false;
    }
    startedMillis.put(shard, clock.millis());
    return true;
  }

  /** Makes a check that could not be started due again. */
  void cancel(int shard) {
    startedMillis.remove(shard);
  }

  /** Notes that the local replica has been read, whichever node started the check. */
  void finished(int shard) {
    finishedMillis.put(shard, clock.millis());
    writer.execute(this::save);
  }

  /** Ignores a time far in the future, which a wrong clock can leave behind. */
  private boolean isRecent(@Nullable Long millis) {
    return millis != null && Math.abs(clock.millis() - millis) < interval.toMillis();
  }

  private synchronized void save() {
    StringBuilder text = new StringBuilder();
    finishedMillis.forEach(
        (shard, millis) -> text.append(shard).append(' ').append(millis).append('\n'));
    try {
      files.writeAtomically(file, text.toString().getBytes(US_ASCII));
    } catch (IOException e) {
      LOG.debug("Cannot save {}", file, e);
    }
  }
}
