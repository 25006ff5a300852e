package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.log.LogPosition;
import java.util.Arrays;
import java.util.List;

/** Helpers that create commands, parse shard entries, and fake successful outcomes. */
public final class ShardEntries {
  private ShardEntries() {}

  public static Command put(String key) {
    return put(key, ByteString.copyFromUtf8(key));
  }

  public static Command put(String key, ByteString value) {
    return Command.newBuilder()
        .setWrite(Write.newBuilder().setKey(ByteString.copyFromUtf8(key)).setPut(value))
        .build();
  }

  public static ShardEntry parse(byte[] entry) {
    if (entry[0] < EntryCodec.FORMAT || entry[0] > EntryCodec.FORMAT_MAX) {
      throw new AssertionError("format " + entry[0]);
    }
    try {
      return ShardEntry.parseFrom(Arrays.copyOfRange(entry, 1, entry.length));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns a success for each command, with its key as the version to identify the outcome. */
  public static ShardApplied applied(LogPosition at, byte[] entry) {
    return applied(at, parse(entry));
  }

  public static ShardApplied applied(LogPosition at, ShardEntry entry) {
    List<WriteOutcome> outcomes =
        entry.getCommandsList().stream()
            .map(command ->
                WriteOutcome.newBuilder()
                    .setApplied(true)
                    .setVersion(command.getWrite().getKey())
                    .build())
            .toList();
    return new ShardApplied(outcomes, at);
  }
}
