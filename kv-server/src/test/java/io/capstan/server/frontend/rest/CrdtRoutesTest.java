package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.log.v1.CounterState;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.GetRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CrdtRoutesTest {
  private static final String CONTEXT = "Capstan-Context";

  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true");
    api = ApiClient.of(node);
    api.ensure("carts", "{'mode':'eventual','siblings':true}").expect(201);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void aCounterGrowsWithConcurrentCallersAndNotWithRequests() throws IOException {
    ApiClient.concurrently(100, i -> api.post("carts/counters/hot").expect(200));
    int writers = writers("hot");
    for (int i = 0; i < 20; i++) {
      api.post("carts/counters/hot?by=-2").expect(200);
    }

    api.get("carts/counters/hot").expect(200, "{'value':60,'value_text':'60'}");
    assertTrue(writers > 0);
    assertEquals(writers, writers("hot"));
  }

  @Test
  void aKeyedAdditionCountsOnceEvenAfterADeletion() {
    api.post("carts/counters/c?by=100").expect(200);
    api.post("carts/counters/c?by=5", "Idempotency-Key", "a").expect(200);
    api.post("carts/counters/c?by=5", "Idempotency-Key", "a").expect(200);
    api.get("carts/counters/c").expect(200, "'value':105,");
    api.delete("carts/counters/c", "Idempotency-Key", "b").expect(400);
    api.delete("carts/counters/c").expect(200);
    api.post("carts/counters/c?by=5", "Idempotency-Key", "a").expect(200);
    api.post("carts/counters/c").expect(200);
    api.get("carts/counters/c").expect(200, "'value':1,");
  }

  @Test
  void aTotalNeitherWrapsAroundNorOutlivesItsKeyspace() {
    for (int round = 0; round < 2; round++) {
      api.ensure("again", "{'mode':'eventual','siblings':true}").expect(201);
      api.post("again/counters/c").expect(200);
      api.get("again/counters/c").expect(200, "'value':1,");
      api.post("again/counters/c?by=" + Long.MAX_VALUE).expect(200);
      api.get("again/counters/c").expect(413, "overflow");
      api.post("again/counters/c?by=-2").expect(200);
      api.get("again/counters/c").expect(200, "'9223372036854775806'");
      api.delete("again?confirm=again").expect(200);
    }
  }

  @Test
  void aScanNamesTheKeyAndTypeOfEachPart() {
    api.put("carts/sets/parts%23?element=milk", "").expect(200);
    api.put("carts/maps/parts%23?field=%FF", "v").expect(200);
    api.post("carts/counters/parts%23?by=2").expect(200);

    api.get("carts/keys?prefix=parts")
        .expect(
            200,
            "'part_of':{'type':'set','key':'parts#','element':'milk'}",
            "'part_of':{'type':'map','key':'parts#','field_base64':'/w=='}",
            "'part_of':{'type':'counter','key':'parts#'}");
    api.get("carts/keys?prefix=parts&tuples&keys_only")
        .expect(200, "'type':'counter','key':'parts#','key_tuple':['parts']}");
  }

  @Test
  void setsAndMapsHoldAnyBytesAndKeepOneEntryPerName() {
    for (String name : List.of("b", "%FF%00", "", "b")) {
      api.put("carts/sets/k%00?element=" + name, "").expect(200);
      api.put("carts/maps/k%00?ttl=1h&field=" + name, "v" + name).expect(200);
    }
    assertEquals(6, api.get("carts/keys?prefix=k").json().getAsJsonArray("rows").size());
    api.get("carts/sets/k%00")
        .expect(200, "[{'element':''},{'element':'b'},{'element_base64':'/wA='}]");
    api.get("carts/maps/k%00").expect(200, "'field':'b','value':'vb'", "expires_at");
    assertEquals("vb", api.get("carts/maps/k%00?field=b").text());
    api.send("HEAD carts/sets/k%00?element=b", "").expect(200);
    api.delete("carts/sets/k%00?element=b").expect(200, "'existed':true");
    api.delete("carts/sets/k%00?element=b").expect(200, "'existed':false");
    api.get("carts/sets/k%00?element=b").expect(404, "ROW_ABSENT");
  }

  @Test
  void aRetryUndoesNoLaterUpdate() {
    String field = "carts/maps/retried?field=f";
    String[] put = keyed(field, 2000);
    assertEquals(api.put(field, "old", put).expect(200).text(), api.put(field, "old", put).text());
    String[] removal = keyed(field, 1000);
    api.delete(field, removal).expect(200, "'existed':true");
    api.put(field, "old", put).expect(200);
    api.get(field).expect(404);

    String session = api.put(field, "new").header("Capstan-Session");
    api.put(field, "old", put).expect(200, "'superseded':true");
    api.delete(field, removal).expect(200, "'superseded':true");
    api.put(field, "old", put[0], put[1], put[2], put[3], "Capstan-Session", session)
        .expect(409, "STAMP_TOO_OLD");
    String[] expired = ApiClient.keyFromMillisAgo(3_600_000);
    api.put(field, "old", expired[0], expired[1], put[2], put[3]).expect(409, "STAMP_TOO_OLD");
    api.get(field).expect(200, "new");
  }

  @Test
  void aRetryOfARemovedPutReplacesNothing() {
    String field = "carts/maps/skewed?field=f";
    String[] slow = keyed(field, 2000);
    String[] fast = keyed(field, 1000);
    api.put(field, "a", fast).expect(200);
    api.delete(field).expect(200);
    api.put(field, "b", slow).expect(200);
    api.put(field, "a", fast).expect(200);
    assertEquals("b", api.get(field).expect(200).text());

    api.put(field, "c", keyed(field, 0)).expect(200);
    assertEquals("c", api.get(field).text());
    assertEquals(1, api.get("carts/keys?prefix=skewed").json().getAsJsonArray("rows").size());
  }

  @ParameterizedTest
  @ValueSource(strings = {"maps/missed1?field=f", "sets/missed2?element=e"})
  void aRetriedPutKeepsAnUnseenWriteOnAReplicaThatHasMissedItsRemoval(String name) {
    String path = "carts/" + name;
    String[] slow = keyed(path, 2000);
    String[] fast = keyed(path, 1000);
    api.put(path, "", fast).expect(200);
    String[] delayedRemoval = keyed(path, 0);
    api.put(path, "", slow).expect(200);

    api.put(path, "", fast).expect(200);

    assertEquals(2, entries(name.split("[/?]", -1)[1]));
    api.delete(path, delayedRemoval).expect(200);
    api.get(path).expect(200);
  }

  @ParameterizedTest
  @CsvSource({"maps/r1?field=f,true", "maps/r2?field=f,false", "sets/r3?element=e,true"})
  void aRetriedRemovalKeepsAnUnseenWrite(String name, boolean existed) {
    String path = "carts/" + name;
    String[] slow = keyed(path, 2000);
    if (existed) {
      api.put(path, "", keyed(path, 1000)).expect(200);
    }
    String[] removal = keyed(path, 0);
    api.delete(path, removal).expect(200, "'superseded':false,'existed':" + existed);
    api.put(path, "", slow).expect(200);

    var retry = api.delete(path, removal);

    api.get(path).expect(200);
    retry.expect(200, "'superseded':true");
  }

  @Test
  void aRetryOfAnExpiredPutKeepsAnUnseenWrite() {
    String field = "carts/maps/expired?field=f";
    String[] slow = keyed(field, 2000);
    String[] fast = keyed(field, 1000);
    api.put(field + "&ttl=1ms", "a", fast).expect(200);
    api.put(field, "b", slow).expect(200);
    api.put(field + "&ttl=1ms", "a", fast).expect(200);
    assertEquals("b", api.get(field).expect(200).text());
  }

  @Test
  void aKeyNeedsAnIntactContextOfTheSameField() {
    String field = "carts/maps/guarded?field=f";
    String[] early = ApiClient.keyFromMillisAgo(2000);
    api.put(field, "v").expect(200);
    String[] key = keyed(field, 0);
    String context = key[3];
    api.put(field, "w", key[0], key[1]).expect(400, "need each other");
    api.delete(field, key[0], key[1]).expect(400, "need each other");
    api.delete(field, CONTEXT, context).expect(400, "need each other");
    api.delete(field, early[0], early[1], CONTEXT, context).expect(409, "STAMP_TOO_OLD");
    for (String other :
        List.of("maps/guarded?field=g", "maps/g?field=f", "sets/guarded?element=f")) {
      api.delete("carts/" + other, key).expect(400, "not from a GET");
    }
    for (String corrupt : List.of("", "?", "AAAA", context.substring(0, 22), context + "AAAA")) {
      api.delete(field, key[0], key[1], CONTEXT, corrupt).expect(400, "not from a GET");
    }
    assertEquals("v", api.get(field).text());
  }

  @Test
  @Tag("slow")
  void aRemovalOfMoreEntriesThanAContextHoldsKeepsTheLatestAndSaysSo() {
    String field = "carts/maps/crowded?field=f";
    String empty = api.get(field).header(CONTEXT);
    for (int i = 0; i <= 256; i++) {
      String[] key = ApiClient.keyFromMillisAgo(0);
      api.put(field, "v" + i, key[0], key[1], CONTEXT, empty).expect(200);
    }
    String latest = api.get(field).text();
    api.delete(field, keyed(field, 0)).expect(200, "'superseded':true");
    assertEquals(latest, api.get(field).text());
    api.delete(field, keyed(field, 0)).expect(200, "'superseded':false");
    assertEquals(0, entries("crowded"));
  }

  @Test
  void aPrefixDeletionRemovesEveryType() {
    for (String key : List.of("t1", "t2")) {
      api.post("carts/counters/" + key).expect(200);
      api.put("carts/sets/" + key + "?element=a", "").expect(200);
      api.put("carts/sets/" + key + "?element=b", "").expect(200);
      api.put("carts/maps/" + key + "?field=f", "v").expect(200);
    }
    api.delete("carts/keys?prefix=t1", ApiClient.keyFromMillisAgo(0)).expect(422, "omit the key");
    api.delete("carts/keys?prefix=t1").expect(200, "{'deleted':4,'superseded':0}");
    api.get("carts/keys?prefix=t1").expect(200, "'rows':[]");
    api.get("carts/counters/t2").expect(200, "'value':1,");
  }

  @Test
  void unsuitableRequestsAreRefused() {
    api.post("strong/counters/c").expect(422, "/increment");
    api.get("eventual/sets/s").expect(422, "siblings");
    api.delete("carts/maps/m").expect(400, "field is missing");
    api.put("carts/sets/s?element=e", "body").expect(400, "no body");
    api.put("carts/sets/s?element=" + "e".repeat(4090), "").expect(413);
    api.put("carts/maps/m?field=f", "", "If-None-Match", "*").expect(400);
    String context = api.get("carts/maps/m?field=f").header(CONTEXT);
    api.put("carts/maps/m?field=f", "", "Idempotency-Key", "a", CONTEXT, context)
        .expect(400, "version 7");
  }

  @Test
  @Tag("slow")
  void aFieldWithTooManyLargeEntriesForOneReadCanBeReadAndReplaced() {
    String value = "x".repeat(Limits.VALUE_BYTES_MAX - 1);
    for (int i = 1; i <= 8; i++) {
      PartKey part =
          PartKey.near(
              ByteString.copyFromUtf8("big"),
              PartKey.Kind.FIELD,
              ByteString.copyFromUtf8("f"),
              i * 1_000_000L);
      api.put(
              "carts/keys/" + HexFormat.of().withPrefix("%").formatHex(part.row().toByteArray()),
              value + i)
          .expect(200);
    }
    api.get("carts/maps/big").expect(200, "x8'");
    api.put("carts/maps/big?field=f", value + 9).expect(200);
    assertEquals(value + 9, api.get("carts/maps/big?field=f").text());
    assertEquals(1, deleteAll("big"));
  }

  /** Follows the cursor, because a step that runs out of time among tombstones deletes nothing. */
  private static int deleteAll(String prefix) {
    int deleted = 0;
    String cursor = "";
    do {
      var step = api.delete("carts/keys?prefix=" + prefix + "&cursor=" + cursor).expect(200).json();
      deleted += step.get("deleted").getAsInt();
      cursor = step.has("cursor") ? step.get("cursor").getAsString() : "";
    } while (!cursor.isEmpty());
    return deleted;
  }

  /** Reads an element or field, and returns the headers for a keyed update of it. */
  private static String[] keyed(String path, int millisAgo) {
    String context = api.get(path).header(CONTEXT);
    String[] key = ApiClient.keyFromMillisAgo(millisAgo);
    return new String[] {key[0], key[1], CONTEXT, context};
  }

  private static int entries(String key) {
    return api.get("carts/keys?prefix=" + key).json().getAsJsonArray("rows").size();
  }

  /** Returns the number of running totals, which the context of a deletion lists. */
  private static int writers(String key) throws IOException {
    GetRequest.Builder get = GetRequest.newBuilder();
    get.getHeaderBuilder().setKeyspace("carts");
    get.getGetBuilder()
        .setKey(new CrdtKey(ByteString.copyFromUtf8(key), PartKey.Kind.COUNT).row())
        .getCrdtBuilder()
        .setWantContext(true);
    ByteString context = node.data().get(get.build()).getResult().getCrdt().getContext();
    return CounterState.parseFrom(context.substring(Long.BYTES)).getDeleted().getWritersCount();
  }
}
