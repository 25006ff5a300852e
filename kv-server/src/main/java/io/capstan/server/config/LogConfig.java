package io.capstan.server.config;

import java.time.Duration;
import java.util.List;

/**
 * Settings for the node's log files.
 *
 * @param level the lowest severity of Capstan's own events that is logged
 * @param format the format of the log files
 * @param fileBytesMax the size at which a file is rotated
 * @param filesKept the number of rotated files to keep
 * @param slowRequests the latency from which requests are logged; zero disables the slow request
 *     log
 * @param audit the destination of the audit log
 */
public record LogConfig(
    Level level,
    Format format,
    long fileBytesMax,
    int filesKept,
    Duration slowRequests,
    AuditOutput audit) {
  /** Severities, most severe first. */
  public enum Level {
    ERROR,
    WARN,
    INFO,
    DEBUG,
    TRACE
  }

  public enum Format {
    /** One JSON object per line. */
    JSON,
    /** One human-readable line per event, followed by any stack trace. */
    TEXT
  }

  /** Destinations of the audit log. */
  public enum AuditOutput {
    FILE,
    STDOUT,
    BOTH
  }

  static final Setting<Level> LEVEL =
      Setting.of(
          "log-level",
          ValueTypes.oneOf(Level.class),
          "info",
          "lowest severity that is logged",
          "logs every change of state, but nothing per request");

  static final Setting<Format> FORMAT =
      Setting.of(
          "log-format",
          ValueTypes.oneOf(Format.class),
          "json",
          "format of the log files; standard error always shows text",
          "log collectors need no parsing rules for JSON");

  static final Setting<Long> FILE_BYTES_MAX =
      Setting.of(
          "log-file-bytes-max",
          ValueTypes.bytes("64KiB", "16GiB"),
          "64MiB",
          "size at which a log file is rotated",
          "still opens in an editor");

  static final Setting<Integer> FILES_KEPT =
      Setting.of(
          "log-files-kept",
          ValueTypes.integer(1, 20),
          "5",
          "number of rotated log files to keep; older ones are deleted",
          "limits the disk space that log files use");

  static final Setting<Duration> SLOW_REQUESTS =
      Setting.of(
          "log-slow-requests",
          ValueTypes.duration("0", "10min"),
          "1s",
          "requests that take at least this long are listed by kv admin slow, and logged in"
              + " slow.log. 0 turns both off",
          "far above what a healthy cluster needs, so that the log stays short");

  static final Setting<AuditOutput> AUDIT =
      Setting.of(
          "audit-log",
          ValueTypes.oneOf(AuditOutput.class),
          "file",
          "destination of the audit log. On standard output, its format also follows"
              + " log-format",
          "files need no log collector; in a container, choose stdout or both");

  static final Section SECTION =
      new Section(
          "Log files",
          List.of(LEVEL, FORMAT, FILE_BYTES_MAX, FILES_KEPT, SLOW_REQUESTS, AUDIT),
          List.of());

  static LogConfig of(Values values) {
    return new LogConfig(
        values.get(LEVEL),
        values.get(FORMAT),
        values.get(FILE_BYTES_MAX),
        values.get(FILES_KEPT),
        values.get(SLOW_REQUESTS),
        values.get(AUDIT));
  }
}
