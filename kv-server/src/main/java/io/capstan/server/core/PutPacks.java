package io.capstan.server.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Puts;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/** The equivalence between a pack of puts and single commands (writes.md R32). */
public final class PutPacks {
  private PutPacks() {}

  /** Returns the number of positions that a command takes in its entry. */
  public static int positions(Command command) {
    return command.hasPuts() ? command.getPuts().getKeysCount() : 1;
  }

  /** Returns a command for each put of a pack, or else the command itself. */
  public static List<Command> singles(Command command) {
    if (!command.hasPuts()) {
      return List.of(command);
    }
    Puts puts = command.getPuts();
    List<Command> singles = new ArrayList<>(puts.getKeysCount());
    Command.Builder single = command.toBuilder();
    for (int i = 0; i < puts.getKeysCount(); i++) {
      single
          .setSequence(command.getSession() == 0 ? 0 : puts.getSequences(i))
          .setWrite(
              Write.newBuilder()
                  .setKey(puts.getKeys(i))
                  .setPut(puts.getValues(i))
                  .setTtlMillis(puts.getTtlMillis()));
      singles.add(single.build());
    }
    return Collections.unmodifiableList(singles);
  }

  /** Returns the outcome of each of a command's {@link #singles}. */
  public static List<WriteOutcome> outcomes(Command command, WriteOutcome outcome) {
    if (!command.hasPuts()) {
      return List.of(outcome);
    }
    return outcome.getPartsCount() > 0
        ? outcome.getPartsList()
        : IntStream.range(0, positions(command)).mapToObj(i -> following(outcome, i)).toList();
  }

  /** Returns the versions of the puts of a pack whose outcome has no parts. */
  public static List<ByteString> versions(Command pack, WriteOutcome outcome) {
    LogVersion first = versionOf(outcome);
    List<ByteString> versions = new ArrayList<>(positions(pack));
    for (int i = 0; i < positions(pack); i++) {
      versions.add(UnsafeByteOperations.unsafeWrap(following(first, i).toBytes()));
    }
    return versions;
  }

  /** Returns the outcome of the put that was written some positions after another. */
  static WriteOutcome following(WriteOutcome first, int positions) {
    return positions == 0 ? first : Outcomes.written(following(versionOf(first), positions));
  }

  static LogVersion following(LogVersion first, int positions) {
    return new LogVersion(first.index(), first.position() + positions);
  }

  private static LogVersion versionOf(WriteOutcome outcome) {
    return (LogVersion) Version.parse(outcome.getVersion().toByteArray());
  }
}
