package io.capstan.ring;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.SliceRange;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeySlicesTest {
  private static final int PLAIN = 7;
  private static final int TAGGED = 0x4000_001d;
  private static final int TAGGED_SIBLINGS = 0x4000_001f;

  private final SplittableRandom random = new SplittableRandom(1);

  private ByteString text() {
    byte[] alphabet = {'{', '}', 'a', 0, 1, -1};
    byte[] text = new byte[random.nextInt(1, 9)];
    for (int i = 0; i < text.length; i++) {
      text[i] = alphabet[random.nextInt(alphabet.length)];
    }
    return ByteString.copyFrom(text);
  }

  @Test
  void onlyEventualTagsChangeTheIncarnation() {
    var request = CreateKeyspaceRequest.newBuilder().setMode(Mode.MODE_STRONG).setHashTags(true);
    assertEquals(PLAIN, KeyspaceIncarnations.of(7, request.build()));
    assertEquals(TAGGED, KeyspaceIncarnations.of(7, request.setMode(Mode.MODE_EVENTUAL).build()));
    assertEquals(TAGGED_SIBLINGS, KeyspaceIncarnations.of(7, request.setSiblings(true).build()));
    assertEquals(PLAIN, KeyspaceIncarnations.of(7, request.setHashTags(false).build()));
    assertEquals(0x4000_0020, KeyspaceIncarnations.of(TAGGED + 1, request.build()));
    assertEquals(
        0x4000_0023, KeyspaceIncarnations.of(TAGGED + 1, request.setHashTags(true).build()));
  }

  @Test
  void theRowsOfATagShareASliceButNoSessionFloor() {
    int slice = Token.sliceOf(copyFromUtf8("ann").toByteArray());
    ByteString key = copyFromUtf8("{ann}1");
    long hash = KeySlices.sessionHash(TAGGED, key);
    assertEquals(slice, KeySlices.of(TAGGED, key));
    assertEquals(slice, Token.sliceOf(hash));
    assertNotEquals(hash, KeySlices.sessionHash(TAGGED, copyFromUtf8("{ann}2")));
    assertEquals(Token.sliceOf(key.toByteArray()), KeySlices.of(PLAIN, key));
    assertEquals(Token.of(key.toByteArray()), KeySlices.sessionHash(PLAIN, key));
  }

  @ParameterizedTest
  @ValueSource(ints = {PLAIN, TAGGED_SIBLINGS})
  void bracesNeverSeparateTheRowsOfACrdt(int incarnation) {
    for (int i = 0; i < 500; i++) {
      CrdtKey crdt = new CrdtKey(text(), PartKey.Kind.FIELD);
      PartKey part = PartKey.near(crdt.key(), crdt.kind(), text(), random.nextLong());
      int slice = KeySlices.of(incarnation, crdt);
      assertEquals(slice, KeySlices.of(incarnation, crdt.row()), part::toString);
      assertEquals(slice, KeySlices.of(incarnation, part.row()), part::toString);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {TAGGED, TAGGED_SIBLINGS})
  void theSlicesOfAPrefixHoldAllItsKeys(int incarnation) {
    Keyspace keyspace =
        Keyspace.newBuilder()
            .setMode(Mode.MODE_EVENTUAL)
            .setHashTags(true)
            .setIncarnation(incarnation)
            .build();
    int narrowed = 0;
    for (int i = 0; i < 5000; i++) {
      ByteString prefix = text();
      ByteString key = prefix.concat(text());
      SliceRange slices = ShardLayout.slicesOf(keyspace, KeyRanges.prefix(prefix));
      assertTrue(SliceRanges.contains(slices, KeySlices.of(keyspace, key)), key::toString);
      narrowed += slices.getCount() == 1 ? 1 : 0;
    }
    assertTrue(narrowed > 100);
  }
}
