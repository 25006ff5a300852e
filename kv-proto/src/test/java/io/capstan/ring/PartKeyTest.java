package io.capstan.ring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.PartKey.Kind;
import io.capstan.runtime.Randoms;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Tests the placement, order and encoding of CRDT part keys. */
class PartKeyTest {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private static final List<Kind> KINDS = List.of(Kind.values());

  private final RandomGenerator random = Randoms.seeded(1);

  /** Returns random bytes from a small alphabet, so that separators and escapes occur often. */
  private ByteString text() {
    byte[] text = new byte[random.nextInt(1, 6)];
    for (int i = 0; i < text.length; i++) {
      text[i] = new byte[] {0, 1, 'a', (byte) 0xFF}[random.nextInt(4)];
    }
    return ByteString.copyFrom(text);
  }

  @Test
  void aPartKeyIsInTheSliceOfItsKeyAndRoundTrips() {
    for (int i = 0; i < 500; i++) {
      Kind kind = KINDS.get(i % KINDS.size());
      PartKey part = PartKey.near(text(), kind, text(), random.nextLong());
      byte[] row = part.row().toByteArray();
      assertEquals(Token.sliceOf(part.key().toByteArray()), Token.sliceOf(row));
      assertEquals(Optional.of(part), PartKey.parse(part.row()));
      assertTrue(part.row().startsWith(PartKey.prefix(part.key(), kind)));
      assertTrue(part.row().startsWith(PartKey.prefix(part.key(), kind, part.name())));
    }
  }

  @Test
  void partsSortByKeyAndThenByName() {
    List<PartKey> parts = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      parts.add(PartKey.near(text(), Kind.FIELD, text(), random.nextLong()));
    }
    parts.sort(Comparator.comparing(PartKey::row, ORDER));
    for (int i = 1; i < parts.size(); i++) {
      PartKey before = parts.get(i - 1);
      PartKey part = parts.get(i);
      int keys = ORDER.compare(before.key(), part.key());
      assertTrue(keys < 0 || (keys == 0 && ORDER.compare(before.name(), part.name()) <= 0));
      if (keys != 0) {
        assertFalse(part.row().startsWith(PartKey.prefix(before.key(), Kind.FIELD)));
      }
    }
  }

  @Test
  void userKeysAndMalformedKeysDoNotParseAsParts() {
    ByteString row = PartKey.near(text(), Kind.VALUE, ByteString.EMPTY, 7).row();
    List<ByteString> others = new ArrayList<>(List.of(ByteString.EMPTY, row.concat(text())));
    for (int size = 0; size < row.size(); size++) {
      others.add(row.substring(0, size));
    }
    for (int i = 0; i < 1000; i++) {
      others.add(text());
    }
    others.forEach(other -> assertEquals(Optional.empty(), PartKey.parse(other), other::toString));
  }
}
