package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.Level;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.data.LevelConverter;
import io.capstan.client.shell.data.LevelNames;
import io.capstan.client.shell.data.QuorumName;
import io.capstan.client.shell.output.Amounts;
import io.capstan.client.shell.output.Durations;
import io.capstan.limits.Limits;
import io.capstan.protocol.FeedOptions;
import io.capstan.util.Quantities;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Quorum;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The keyspace options shared by {@code create} and {@code alter}. Omitted options are null. */
final class KeyspaceFlags {
  @Option(
      names = "--default-level",
      paramLabel = "LEVEL",
      converter = LevelConverter.class,
      completionCandidates = LevelNames.class,
      description = "Default read level: strong, session or eventual.")
  private @Nullable Level defaultLevel;

  @Option(
      names = "--max-value-bytes",
      converter = Amounts.InBytes.class,
      paramLabel = "N",
      description = "Longest value accepted; 0 is the cluster's limit.")
  private @Nullable Integer maxValueBytes;

  @Option(
      names = "--read-quorum",
      paramLabel = "QUORUM",
      description = "EVENTUAL: read quorum: ${COMPLETION-CANDIDATES}; default: majority.")
  private @Nullable QuorumName readQuorum;

  @Option(
      names = "--write-quorum",
      paramLabel = "QUORUM",
      description = "EVENTUAL: write quorum: ${COMPLETION-CANDIDATES}; default: majority.")
  private @Nullable QuorumName writeQuorum;

  @Option(
      names = "--min-write",
      paramLabel = "N",
      description = "EVENTUAL: rejects writes with a quorum below N replicas; default: 1.")
  private @Nullable Integer minWrite;

  @Option(
      names = "--sync-interval",
      converter = Amounts.InMillis.class,
      paramLabel = "MILLIS",
      description =
          "EVENTUAL: acknowledges writes before they are synced to disk, and syncs within this"
              + " interval; 0 (default) waits for the sync.")
  private @Nullable Integer syncIntervalMillis;

  @Option(
      names = "--conflict-journal",
      paramLabel = "N",
      description =
          "EVENTUAL: number of lost writes that each node keeps for kv conflicts; 0 (default)"
              + " disables the journal.")
  private @Nullable Integer conflictJournal;

  @Option(
      names = "--feed",
      paramLabel = "TIME|off",
      converter = FeedRetention.class,
      description =
          "STRONG without history: keeps a change feed for 1s to 3650d, which enables watches and"
              + " point-in-time restore; off (default) discards it.")
  private @Nullable Duration feed;

  @Option(
      names = "--feed-bytes",
      paramLabel = "N",
      converter = FeedSize.class,
      description =
          "Size beyond which a shard discards its oldest changes: 1KiB to 1024GiB; default: 1GiB.")
  private @Nullable Long feedBytes;

  static final class FeedRetention implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return text.equals("off")
          ? Duration.ZERO
          : Durations.parse(text, Duration.ofMillis(FeedOptions.RETENTION_MILLIS_MAX));
    }
  }

  static final class FeedSize implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      try {
        return text.matches("[0-9]{1,18}") ? Long.parseLong(text) : Quantities.bytes(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(
            "'%s' is not a number of bytes: %s".formatted(text, e.getMessage()));
      }
    }
  }

  /**
   * Returns the request that enables the conflict journal of a new keyspace, if one was requested.
   * It is sent separately because earlier releases would store the unknown option at creation
   * without implementing it.
   */
  Optional<AlterKeyspaceRequest> journal(String name) {
    if (conflictJournal != null) {
      CommandFailed.requireRange(
          "--conflict-journal", conflictJournal, 0, Limits.CONFLICTS_MAX, "0 disables the journal");
    }
    return Optional.ofNullable(conflictJournal)
        .filter(size -> size != 0)
        .map(size -> AlterKeyspaceRequest.newBuilder().setName(name).setConflictJournal(size))
        .map(AlterKeyspaceRequest.Builder::build);
  }

  /** Throws if the metadata leader's response lacks the requested conflict journal size. */
  static void requireJournal(AlterKeyspaceRequest request, Keyspace changed) {
    if (request.hasConflictJournal()
        && request.getConflictJournal() != changed.getOptions().getConflictJournal()) {
      throw CommandFailed.unavailable(
          "the conflict journal of keyspace '%s' was not changed: a node runs an earlier release"
              .formatted(request.getName()),
          "upgrade all nodes, then: kv keyspace alter %s --conflict-journal %d"
              .formatted(request.getName(), request.getConflictJournal()));
    }
  }

  /**
   * Returns an alter request for the given options. It contains only the name if none was given.
   */
  AlterKeyspaceRequest change(String name) {
    var change = AlterKeyspaceRequest.newBuilder().setName(name);
    defaultLevel().ifPresent(change::setDefaultLevel);
    maxValueBytes().ifPresent(change::setMaxValueBytes);
    readQuorum().ifPresent(change::setReadQuorum);
    writeQuorum().ifPresent(change::setWriteQuorum);
    count("--min-write", minWrite).ifPresent(change::setMinWrite);
    count("--sync-interval", syncIntervalMillis).ifPresent(change::setSyncIntervalMillis);
    count("--conflict-journal", conflictJournal).ifPresent(change::setConflictJournal);
    Optional.ofNullable(feed).map(Duration::toMillis).ifPresent(change::setFeedRetentionMillis);
    Optional.ofNullable(feedBytes).ifPresent(change::setFeedMaxBytes);
    return change.build();
  }

  private Optional<Quorum> readQuorum() {
    return Optional.ofNullable(readQuorum).map(name -> name.toQuorum().proto());
  }

  private Optional<Quorum> writeQuorum() {
    return Optional.ofNullable(writeQuorum).map(name -> name.toQuorum().proto());
  }

  private static Optional<Integer> count(String flag, @Nullable Integer value) {
    if (value != null && value < 0) {
      throw CommandFailed.usage(flag + " " + value + " is negative", "give 0 or more");
    }
    return Optional.ofNullable(value);
  }

  private Optional<io.capstan.v1.Level> defaultLevel() {
    if (defaultLevel != null && defaultLevel.kind() == Level.Kind.BOUNDED) {
      throw CommandFailed.usage(
          "a keyspace's default level cannot be bounded",
          "give the bound with each read: kv get --level bounded:500ms");
    }
    return Optional.ofNullable(defaultLevel).map(level -> level.kind().proto());
  }

  private Optional<Integer> maxValueBytes() {
    if (maxValueBytes != null && maxValueBytes < 0) {
      throw CommandFailed.usage(
          "--max-value-bytes " + maxValueBytes + " is negative", "0 is the cluster's limit");
    }
    return Optional.ofNullable(maxValueBytes);
  }
}
