package io.capstan.server.strong.log;

/** The method by which a leader confirms its leadership before serving a STRONG read. */
public enum ReadMode {
  /** Asks a majority for their terms (reads.md R1), falling back to {@link #BARRIER} on timeout. */
  TERM_CHECK,
  /** Serves each read after the next log entry has been applied (reads.md R2). */
  BARRIER
}
