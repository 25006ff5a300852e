package io.capstan.server.strong.log;

/** The size of part of a log. Entries are counted too: each costs about 260 bytes of memory. */
public record LogSize(long bytes, long entries) {
  public static final LogSize NONE = new LogSize(0, 0);

  public static final LogSize ANY = new LogSize(Long.MAX_VALUE, Long.MAX_VALUE);

  public LogSize plus(LogSize other) {
    return new LogSize(bytes + other.bytes, entries + other.entries);
  }

  public LogSize minus(LogSize other) {
    return new LogSize(bytes - other.bytes, entries - other.entries);
  }

  public LogSize withBytesAtMost(long max) {
    return new LogSize(Math.min(bytes, max), entries);
  }

  /** Returns true if either the bytes or the entries exceed the limit. */
  public boolean exceeds(LogSize limit) {
    return bytes > limit.bytes || entries > limit.entries;
  }
}
