package io.capstan.server.strong.raft.transport;

/** The urgency of a request, which selects its connection and its timeout. */
public enum Priority {
  NORMAL,
  /** A periodic heartbeat. Its reply may wait for those of other groups. */
  BACKGROUND,
  /** A large append. It uses a second connection, so that other requests do not queue behind it. */
  BULK
}
