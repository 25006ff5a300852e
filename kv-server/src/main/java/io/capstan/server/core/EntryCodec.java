package io.capstan.server.core;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.log.v1.Batch;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.LoadStep;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.Write;
import io.capstan.v1.LoadFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** The encoding of a {@link ShardEntry} after a format byte. The log supplies the checksum. */
public final class EntryCodec {
  /** The format of releases 1 and 2. */
  public static final int FORMAT = 1;

  /**
   * The format that adds the leader's age and evicts sessions per user. It stops release 2, which
   * would misapply the entry.
   */
  private static final int FORMAT_2 = 2;

  /**
   * The format that adds kept and repeated expiries, loads, commit times, range locks, bounded
   * increments, change feeds, packs of puts, and copies of idempotency records. It stops release 3.
   */
  private static final int FORMAT_3 = 3;

  /**
   * The format that adds shared locks on rows with a TTL, combined increments, indexes, fences and
   * imports. It stops release 4.
   */
  public static final int FORMAT_MAX = 4;

  /** The tag and value of the last field of an entry that has files. */
  private static final short HAS_FILES = (ShardEntry.HAS_FILES_FIELD_NUMBER << 11) | 1;

  private EntryCodec() {}

  /** Returns true if the entry has the semantics of format 2, which release 2 lacks. */
  static boolean isFormat2(ShardEntry entry) {
    return entry.hasLeaderAgeMillis();
  }

  /** Returns true if release 3 cannot apply the entry, which may therefore store newer fields. */
  static boolean isFormat3(ShardEntry entry) {
    if (entry.getRepeatsExpiry() || isFormat4(entry)) {
      return true;
    }
    for (int i = 0; i < entry.getCommandsCount(); i++) {
      if (needsFormat3(entry.getCommands(i))) {
        return true;
      }
    }
    return false;
  }

  /** Returns true if release 4 cannot apply the entry. */
  static boolean isFormat4(ShardEntry entry) {
    if (entry.getSharesExpiringChecks()) {
      return true;
    }
    for (int i = 0; i < entry.getCommandsCount(); i++) {
      Command command = entry.getCommands(i);
      if (command.hasConfigureIndexes()
          || command.hasBuildIndex()
          || command.hasFenceWrites()
          || command.hasImportRows()
          || isCombined(command)
          || command.getTransaction().getDecide().getPrepared().getFenceRefusal()
          || (command.hasMigration() && outlivesDrop(command.getMigration().getChunk()))) {
        return true;
      }
    }
    return false;
  }

  /** Every member has a step in each shard, so the last step is not the first member's. */
  private static boolean isCombined(Command command) {
    int steps = command.getTransaction().getStepsCount();
    return command.getMembersCount() > 0
        || (steps > 0 && command.getTransaction().getSteps(steps - 1).getMember() > 0);
  }

  private static boolean outlivesDrop(MigrationStep.Chunk chunk) {
    return chunk.getItemsList().stream().anyMatch(MigrationStep.Item::getOutlivesDrop);
  }

  private static int formatOf(ShardEntry entry) {
    if (isFormat3(entry)) {
      return isFormat4(entry) ? FORMAT_MAX : FORMAT_3;
    }
    return isFormat2(entry) ? FORMAT_2 : FORMAT;
  }

  private static boolean needsFormat3(Command command) {
    return switch (command.getKindCase()) {
      case WRITE -> command.getWrite().getKeepExpiry();
      case MIGRATION ->
          command.getMigration().getResume()
              || command.getMigration().getChunk().hasBookmark()
              || command.getMigration().getChunk().getItemsList().stream()
                  .anyMatch(MigrationStep.Item::hasFeed);
      case BATCH -> keepsExpiry(command.getBatch());
      case HISTORY ->
          command.getHistory().hasBatch()
              ? keepsExpiry(command.getHistory().getBatch())
              : command.getHistory().getWrite().getKeepExpiry();
      case TRANSACTION ->
          command.getIdempotency().getCopyKeyspacesCount() > 0
              || command.hasSummary()
              || needsFormat3(command.getTransaction());
      case LOAD, CONFIGURE_FEED, PUTS, CONFIGURE_INDEXES, BUILD_INDEX, FENCE_WRITES, IMPORT_ROWS ->
          true;
      case DELETE_RANGE, OPEN_SESSION, ADOPT_SESSION, FIND_OUTCOME, DROP_KEYSPACE -> false;
      case MARK, RESET_TIME, RAISE_VERSIONS, KIND_NOT_SET -> false;
    };
  }

  /** A time comes from an entry of format 3 in some shard, so the upgrade has been finished. */
  private static boolean needsFormat3(TransactionCommand message) {
    return message.getTimeMillis() != 0
        || message.getRenewSums()
        || message.getDecide().getPrepared().getTimeMillis() != 0
        || message.getStepsList().stream()
            .anyMatch(
                step -> step.getWrite().getKeepExpiry() || step.hasRange() || step.hasBounds());
  }

  private static boolean keepsExpiry(Batch batch) {
    return batch.getWritesList().stream().anyMatch(Write::getKeepExpiry);
  }

  private static boolean hasFiles(ShardEntry entry) {
    for (int i = 0; i < entry.getCommandsCount(); i++) {
      if (entry.getCommands(i).getLoad().hasIngest()) {
        return true;
      }
    }
    return false;
  }

  /** Returns false if the bytes cannot be an entry with files. Parses nothing. */
  public static boolean mayHaveFiles(ByteBuffer entry) {
    return entry.remaining() >= Short.BYTES
        && entry.getShort(entry.limit() - Short.BYTES) == HAS_FILES;
  }

  /** Returns the files that an encoded entry ingests. Parses only the entries that may have any. */
  public static List<LoadFile> files(ByteBuffer entry) {
    if (!mayHaveFiles(entry)) {
      return List.of();
    }
    return decode(entry).getCommandsList().stream()
        .map(Command::getLoad)
        .filter(LoadStep::hasIngest)
        .map(LoadStep::getFile)
        .toList();
  }

  /** Encodes an entry in the lowest format that can represent it. */
  public static byte[] encode(ShardEntry unmarked) {
    ShardEntry entry =
        hasFiles(unmarked) ? unmarked.toBuilder().setHasFiles(true).build() : unmarked;
    byte[] bytes = new byte[1 + entry.getSerializedSize()];
    bytes[0] = (byte) formatOf(entry);
    try {
      entry.writeTo(CodedOutputStream.newInstance(bytes, 1, bytes.length - 1));
    } catch (IOException e) {
      throw new AssertionError("I/O on a byte array cannot fail", e);
    }
    return bytes;
  }

  /**
   * Decodes an entry without changing the buffer's position or retaining a reference to it.
   *
   * @throws UnknownCommandException if the bytes are not an entry in a known format
   */
  public static ShardEntry decode(ByteBuffer bytes) {
    ByteBuffer rest = bytes.duplicate();
    if (!rest.hasRemaining()) {
      throw new UnknownCommandException("an empty entry");
    }
    int format = Byte.toUnsignedInt(rest.get());
    if (format < FORMAT || format > FORMAT_MAX) {
      throw new UnknownCommandException(
          "an entry of format " + format + ", but this release reads formats up to " + FORMAT_MAX);
    }
    try {
      return ShardEntry.parseFrom(rest);
    } catch (InvalidProtocolBufferException e) {
      throw new UnknownCommandException("an entry that is not a ShardEntry message", e);
    }
  }
}
