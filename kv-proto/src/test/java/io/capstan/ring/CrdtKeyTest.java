package io.capstan.ring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CrdtKeyTest {
  private static final ByteString KEY = ByteString.copyFrom(new byte[] {'k', 0, 1});
  private static final CrdtKey SET = new CrdtKey(KEY, PartKey.Kind.ELEMENT);

  @Test
  void theStateRowIsInTheSliceOfItsKeyAndIsNotAPart() {
    assertEquals(Token.sliceOf(KEY.toByteArray()), Token.sliceOf(SET.row().toByteArray()));
    assertEquals(Optional.of(SET), CrdtKey.parse(SET.row()));
    assertEquals(Optional.empty(), PartKey.parse(SET.row()));
    assertEquals(Optional.empty(), CrdtKey.parse(SET.row().concat(KEY)));
    assertEquals(Optional.empty(), CrdtKey.parse(KEY));
  }

  @Test
  void theStateRowSortsBeforeEveryPart() {
    for (ByteString name : List.of(ByteString.EMPTY, ByteString.copyFrom(new byte[1]), KEY)) {
      ByteString part = new PartKey(KEY, SET.kind(), name, 0).row();
      assertTrue(ByteString.unsignedLexicographicalComparator().compare(SET.row(), part) < 0);
      assertEquals(Optional.of(SET), CrdtKey.containing(part));
      assertEquals(Optional.empty(), CrdtKey.parse(part));
    }
  }
}
