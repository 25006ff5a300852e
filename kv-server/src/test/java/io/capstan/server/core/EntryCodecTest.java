package io.capstan.server.core;

import static io.capstan.server.core.Commands.by;
import static io.capstan.server.core.Commands.entry;
import static io.capstan.server.core.Commands.findOutcome;
import static io.capstan.server.core.Commands.in;
import static io.capstan.server.core.Commands.openSession;
import static io.capstan.server.core.Commands.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.Idempotency;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.Write;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EntryCodecTest {
  private static final ShardEntry ENTRY =
      entry(1_700_000_000_000L, openSession(), by(1024, 2, 1, in(5, put("key", "value"))));
  private static final String BYTES =
      "01" + "0880d095ffbc31" + "12023a00" + "12170805108008180220012a0c0a036b6579120576616c7565";

  @Test
  void theBytesOfAnEntryNeverChange() {
    assertEquals(BYTES, HexFormat.of().formatHex(EntryCodec.encode(ENTRY)));
  }

  @Test
  void theBytesOfAFindOutcomeCommandNeverChange() {
    assertEquals(
        "01" + "120a10800818022001c20200",
        HexFormat.of().formatHex(EntryCodec.encode(entry(0, findOutcome(1024, 2, 1)))));
  }

  @Test
  void onlyEntriesThatRelease3WouldMisapplyHaveFormat3() {
    Write keeping = put("k", "v").toBuilder().setKeepExpiry(true).build();
    List<Consumer<Command.Builder>> kinds =
        List.of(
            command -> command.setWrite(keeping),
            command -> command.getBatchBuilder().addWrites(keeping),
            command -> command.getHistoryBuilder().setWrite(keeping),
            command -> command.getHistoryBuilder().getBatchBuilder().addWrites(keeping),
            command -> command.getTransactionBuilder().addStepsBuilder().setWrite(keeping),
            command ->
                command
                    .setIdempotency(Idempotency.newBuilder().addCopyKeyspaces(2))
                    .getTransactionBuilder());
    for (Consumer<Command.Builder> kind : kinds) {
      ShardEntry.Builder entry = ENTRY.toBuilder().setLeaderAgeMillis(1);
      assertEquals(2, EntryCodec.encode(entry.build())[0]);
      kind.accept(entry.addCommandsBuilder());
      byte[] bytes = EntryCodec.encode(entry.build());
      assertEquals(3, bytes[0]);
      assertEquals(entry.build(), EntryCodec.decode(ByteBuffer.wrap(bytes)));
    }
  }

  @Test
  void anEntryDecodesFromHeapReadOnlyAndDirectBuffers() {
    byte[] bytes = HexFormat.of().parseHex(BYTES);
    ByteBuffer direct = ByteBuffer.allocateDirect(bytes.length).put(bytes).flip();

    assertEquals(ENTRY, EntryCodec.decode(ByteBuffer.wrap(bytes)));
    assertEquals(ENTRY, EntryCodec.decode(ByteBuffer.wrap(bytes).asReadOnlyBuffer()));
    assertEquals(ENTRY, EntryCodec.decode(direct));
    assertEquals(bytes.length, direct.remaining());
  }

  @Test
  void aDecodedEntryDoesNotAliasTheBuffer() {
    ByteBuffer bytes = ByteBuffer.wrap(EntryCodec.encode(ENTRY));
    ShardEntry decoded = EntryCodec.decode(bytes);
    bytes.putLong(bytes.limit() - 8, 0);

    assertEquals(ENTRY, decoded);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "00", "05", "01ff", "0112ff"})
  void malformedEntriesAreRejected(String hex) {
    ByteBuffer bytes = ByteBuffer.wrap(HexFormat.of().parseHex(hex));

    assertThrows(UnknownCommandException.class, () -> EntryCodec.decode(bytes));
  }
}
