package io.capstan.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.index.Extraction.Outcome;
import java.io.IOException;
import java.io.InputStream;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The extractor against its frozen vectors, Jackson, and its limits. */
class FieldExtractorTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final int DOCUMENTS = Integer.getInteger("capstan.rounds", 1) * 10_000;

  @Test
  void theFrozenVectorsStillHold() throws IOException {
    List<String> vectors;
    try (InputStream file = getClass().getResourceAsStream("vectors.txt")) {
      vectors =
          new String(file.readAllBytes(), UTF_8).lines().filter(l -> !l.startsWith("#")).toList();
    }
    assertTrue(vectors.size() > 100);
    for (String vector : vectors) {
      String[] columns = vector.split(" \\| ", -1);
      Extraction found =
          FieldExtractor.of(List.of(columns[0].replace("(whole)", "").split(" ", -1)))
              .extract(KEY, percentDecoded(columns[1]));
      assertEquals(columns[2], shown(found), vector);
    }
  }

  @Test
  void validAndMutatedDocumentsGiveWhatJacksonFinds() {
    var outcomes = new EnumMap<Outcome, Integer>(Outcome.class);
    for (int seed = 0; seed < DOCUMENTS; seed++) {
      var json = new RandomJson(new Random(seed * 7919L));
      ByteString document = json.document();
      for (int i = 0; i < 3; i++) {
        List<String> fields = json.fields();
        Outcome outcome = compare(fields, document);
        outcomes.merge(outcome, 1, Integer::sum);
        // Only a mutation of an indexed document can show that invalid input is accepted.
        for (int j = 0; outcome == Outcome.INDEXED && j < 8; j++) {
          compare(fields, json.mutate(document));
        }
      }
    }
    assertTrue(outcomes.get(Outcome.INDEXED) > DOCUMENTS / 5, outcomes::toString);
    assertTrue(outcomes.get(Outcome.OVERSIZED) > 0, outcomes::toString);
  }

  @Test
  void randomBytesGiveWhatJacksonFinds() {
    var json = new RandomJson(new Random(1));
    for (int i = 0; i < DOCUMENTS; i++) {
      compare(List.of(""), json.noise(i % 8));
      compare(List.of(""), json.edgyString());
    }
  }

  @Test
  void everyByteIsJudgedAtEveryPositionOfAString() {
    for (int position = 1; position < 19; position++) {
      for (int value = 0; value < 256; value++) {
        byte[] text = ('"' + "x".repeat(18) + '"').getBytes(UTF_8);
        text[position] = (byte) value;
        compare(List.of(""), ByteString.copyFrom(text));
      }
    }
  }

  @Test
  void aTruncatedDocumentIsSkipped() {
    ByteString document =
        ByteString.copyFromUtf8("{\"a\":1,\"b\":[true,null,-1.5e+3,\"é😀\\ud83d\\ude00\\n\",{}]}");
    assertEquals(Outcome.INDEXED, compare(List.of("/a"), document));
    for (int size = 0; size < document.size(); size++) {
      assertEquals(Outcome.SKIPPED, compare(List.of("/a"), document.substring(0, size)));
    }
  }

  @Test
  void nestingEndsAt128Levels() {
    assertEquals(Outcome.INDEXED, whole("[1," + "[".repeat(127) + "]".repeat(128)));
    assertEquals(Outcome.SKIPPED, whole("[1," + "[".repeat(128) + "]".repeat(129)));
    assertEquals(Outcome.SKIPPED, whole("[".repeat(1 << 20)));
    ByteString deepest = ByteString.copyFromUtf8("[".repeat(128) + "1" + "]".repeat(128));
    assertEquals(Outcome.INDEXED, compare(List.of("/0".repeat(128)), deepest));
    assertEquals(Outcome.SKIPPED, compare(List.of("/".repeat(256)), deepest));
  }

  @Test
  void anEntryHasAtMost1024Bytes() {
    assertEquals(Outcome.INDEXED, whole('"' + "x".repeat(1022) + '"'));
    assertEquals(Outcome.OVERSIZED, whole('"' + "x".repeat(1023) + '"'));
    assertEquals(Outcome.OVERSIZED, whole("[1,\"" + "\\u0000".repeat(512) + "\"]"));
    assertEquals(Outcome.INDEXED, whole("7".repeat(2034)));
    assertEquals(Outcome.OVERSIZED, whole("7".repeat(2035)));
    for (int size : List.of(510, 511)) {
      String document = "[[\"%s\"],\"%s\"]".formatted("x".repeat(size), "y".repeat(510));
      assertEquals(
          size == 510 ? Outcome.INDEXED : Outcome.OVERSIZED,
          compare(List.of("/0", "/1"), ByteString.copyFromUtf8(document)));
    }
  }

  @Test
  void theEntriesOfARowCountItsKey() {
    // Each entry counts 7 bytes of values, 3 of the key, and 32 of overhead.
    assertEquals(Outcome.INDEXED, whole(labels(390)));
    assertEquals(Outcome.OVERSIZED, whole(labels(391)));
    var extractor = FieldExtractor.of(List.of(""));
    ByteString longKey = ByteString.copyFrom(new byte[4096]);
    assertEquals(3, extractor.extract(longKey, ByteString.copyFromUtf8(labels(3))).values().size());
    assertEquals(
        Extraction.OVERSIZED, extractor.extract(longKey, ByteString.copyFromUtf8(labels(4))));
  }

  @Test
  void aHugeValueCanHaveSmallEntries() {
    var extractor = FieldExtractor.of(List.of(""));
    for (String one :
        List.of("[" + "1,".repeat(500_000) + "1]", "1" + "0".repeat(999_999) + "e-999999")) {
      assertEquals("22810b00", shown(extractor.extract(KEY, ByteString.copyFromUtf8(one))));
    }
  }

  private static String labels(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> "\"" + (10_000 + i) + "\"")
        .collect(joining(",", "[", "]"));
  }

  private static Outcome whole(String document) {
    return compare(List.of(""), ByteString.copyFromUtf8(document));
  }

  private static Outcome compare(List<String> fields, ByteString document) {
    Extraction found = FieldExtractor.of(fields).extract(KEY, document);
    assertEquals(
        shown(ReferenceExtractor.extract(fields, KEY, document)),
        shown(found),
        () -> fields + " in " + document.toStringUtf8() + " (" + hex(document) + ")");
    return found.outcome();
  }

  private static String shown(Extraction found) {
    return found.outcome() == Outcome.INDEXED
        ? found.values().stream().map(FieldExtractorTest::hex).collect(joining(" "))
        : found.outcome().name();
  }

  private static String hex(ByteString bytes) {
    return HexFormat.of().formatHex(bytes.toByteArray());
  }

  private static ByteString percentDecoded(String text) {
    ByteString bytes = ByteString.EMPTY;
    for (Matcher part = Pattern.compile("%(..)|[^%]+").matcher(text); part.find(); ) {
      bytes =
          bytes.concat(
              part.group(1) == null
                  ? ByteString.copyFromUtf8(part.group())
                  : ByteString.fromHex(part.group(1)));
    }
    return bytes;
  }
}
