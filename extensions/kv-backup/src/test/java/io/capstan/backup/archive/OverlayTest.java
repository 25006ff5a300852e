package io.capstan.backup.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.capstan.client.shell.CommandFailed;
import io.capstan.protocol.DecimalNumber;
import io.capstan.server.core.Row;
import io.capstan.server.storage.RowCodec;
import io.capstan.v1.Change;
import io.capstan.v1.Keyspace;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OverlayTest {
  private static final Keyspace KEYSPACE = Keyspace.newBuilder().setIncarnation(1).build();
  private static final ByteString KEY = ByteString.copyFromUtf8("stock");

  @Test
  void onlySharedIncrementsMayPrecedeAnEarlierChange(@TempDir Path root) {
    try (var overlay = new Overlay(10, root.resolve("changes"))) {
      overlay.apply(KEYSPACE, change(5, 100, 0));
      overlay.apply(KEYSPACE, change(11, 99, -1));
      overlay.apply(KEYSPACE, change(9, 97, -2));
      overlay.apply(KEYSPACE, change(12, 93, -4));
      overlay.apply(KEYSPACE, change(10, 85, -8));
      assertThrows(CommandFailed.class, () -> overlay.apply(KEYSPACE, change(10, 0, 0)));
      overlay.apply(KEYSPACE, change(13, 0, 0));
      assertThrows(CommandFailed.class, () -> overlay.apply(KEYSPACE, change(10, 1, 1)));

      byte[] key = Overlay.ROWS.row(1, KEY).toBytes();
      Row row = RowCodec.decode(key, Objects.requireNonNull(overlay.finish().get(key)));
      assertEquals("90", row.payload().toStringUtf8());
    }
  }

  private static Change change(long millis, long value, long delta) {
    Change.Builder change = Change.newBuilder().setKey(KEY);
    change.getAfterBuilder().setValue(DecimalNumber.format(value));
    change.getEventBuilder().setTimeMillis(millis);
    if (delta != 0) {
      change.getEventBuilder().setDelta(delta);
    }
    return change.build();
  }
}
