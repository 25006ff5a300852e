package io.capstan.server.strong.log;

import java.time.Duration;

/**
 * Settings for a STRONG shard.
 *
 * @param entryCommandsMax the maximum number of commands per entry
 * @param entryBytesTarget the size at which an entry is full; a single command may exceed it
 * @param queueMax the maximum number of queued writes and barriers
 * @param queueBytesMax the maximum total size of queued commands
 * @param readsMax the maximum number of reads waiting for the next leadership confirmation
 * @param retryAfterMillis the backoff suggested to clients when a queue is full
 * @param termCheckTimeout the timeout of a leadership confirmation
 * @param sessionWaitMax how long a SESSION read waits for this replica to catch up
 */
public record ShardSettings(
    ReadMode readMode,
    int entryCommandsMax,
    int entryBytesTarget,
    int queueMax,
    int queueBytesMax,
    int readsMax,
    int retryAfterMillis,
    Duration termCheckTimeout,
    Duration sessionWaitMax) {
  public ShardSettings {
    if (entryCommandsMax < 1 || queueMax < entryCommandsMax || queueBytesMax < entryBytesTarget) {
      throw new IllegalArgumentException(
          String.format(
              "the queue (%d, %d bytes) does not hold one entry (%d, %d bytes)",
              queueMax, queueBytesMax, entryCommandsMax, entryBytesTarget));
    }
  }

  public static ShardSettings defaults() {
    return new ShardSettings(
        ReadMode.TERM_CHECK,
        512,
        512 << 10,
        8192,
        32 << 20,
        16_384,
        50,
        Duration.ofMillis(200),
        Duration.ofMillis(300));
  }
}
