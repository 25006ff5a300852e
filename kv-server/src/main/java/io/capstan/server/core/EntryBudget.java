package io.capstan.server.core;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.ShardEntry;

/**
 * The limits on the rows that one log entry removes, which keep apply times short.
 *
 * @param expiredRows the quota of expired rows, which grows with the entry's writes
 * @param rowsPerRange the limit of each range delete
 */
record EntryBudget(int expiredRows, int rowsPerRange) {
  private static final int EXPIRED_ROWS_MIN = 256;

  /** The number of rows that the range deletes of one entry may remove, divided evenly. */
  private static final int RANGE_ROWS_MAX = 1000;

  /** Returns an entry's budget, or throws if the entry has more commands than positions. */
  static EntryBudget of(ShardEntry entry, long index) {
    int positions = 0;
    int written = 0;
    int ranges = 0;
    for (Command command : entry.getCommandsList()) {
      positions += PutPacks.positions(command);
      written +=
          command.hasBatch() ? command.getBatch().getWritesCount() : PutPacks.positions(command);
      written += command.getTransaction().getStepsCount();
      ranges += command.hasDeleteRange() || command.getHistory().hasDeleteRange() ? 1 : 0;
    }
    if (positions > SessionTable.ENTRY_COMMANDS_MAX) {
      throw new UnknownCommandException(
          "%d commands in entry %d, limit ENTRY_COMMANDS_MAX = %d"
              .formatted(positions, index, SessionTable.ENTRY_COMMANDS_MAX));
    }
    return new EntryBudget(
        Math.max(EXPIRED_ROWS_MIN, 2 * written), Math.max(1, RANGE_ROWS_MAX / Math.max(1, ranges)));
  }
}
