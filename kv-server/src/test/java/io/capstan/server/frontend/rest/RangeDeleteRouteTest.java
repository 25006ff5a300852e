package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.frontend.rest.ApiClient.Reply;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.GetClusterRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RangeDeleteRouteTest {
  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--strong-shards=2");
    api = ApiClient.of(node);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "?prefix=",
        "?prefix",
        "?start=%00",
        "?end=z",
        "?start=a&end=",
        "?prefix=&start=a&end=z",
        "?start=z&end=a",
        "?prefix=k&cursor=AAAAAAAA",
        "?prefix=k&limit=1"
      })
  void anOpenOrMalformedRangeDeletesNothing(String query) {
    api.put("strong/keys/kept", "").expect(200);
    api.delete("strong/keys" + query).expect(400);
    api.get("strong/keys/kept").expect(200);
  }

  @Test
  void aRetryRepeatsTheCountAndSparesLaterRows() {
    fill("p/", 5);
    api.put("strong/keys/p0", "").expect(200);
    Reply first =
        api.delete("strong/keys?prefix=p/", "Idempotency-Key", "first")
            .expect(200, "'deleted':2000,");
    api.put("strong/keys/p/", "").expect(200);

    assertEquals(
        first.text(), api.delete("strong/keys?prefix=p/", "Idempotency-Key", "first").text());
    api.delete("strong/keys?prefix=p" + cursor(first)).expect(400, "cursor");
    api.delete("strong/keys?prefix=p/" + cursor(first), "Idempotency-Key", "first").expect(422);
    api.delete("strong/keys?prefix=p/" + cursor(first))
        .expect(200, "{'deleted':500,'superseded':0}");
    assertEquals(List.of("p/", "p0"), keys("strong/keys?prefix=p"));
  }

  @Test
  @Tag("slow")
  void retriesAndCursorsSurviveASplitAndAMerge() {
    fill("s/", 10);
    api.delete("strong/keys?prefix=s/", "Idempotency-Key", "1").expect(200, "'deleted':2000,");
    reshard(
        ChangeShardsRequest.newBuilder().setSplit(ChangeShardsRequest.Split.getDefaultInstance()));
    Reply retry =
        api.delete("strong/keys?prefix=s/", "Idempotency-Key", "1").expect(200, "'deleted':2000,");
    reshard(
        ChangeShardsRequest.newBuilder()
            .setMerge(ChangeShardsRequest.Merge.newBuilder().setOther(2)));

    Reply second =
        api.delete("strong/keys?prefix=s/" + cursor(retry), "Idempotency-Key", "2")
            .expect(200, "'deleted':2000,");
    api.delete("strong/keys?prefix=s/" + cursor(second))
        .expect(200, "{'deleted':1000,'superseded':0}");
    assertEquals(List.of(), keys("strong/keys?prefix=s/"));
  }

  @Test
  void anEventualRangeIsDeletedPageByPage() {
    ApiClient.concurrently(
        26,
        i ->
            IntStream.range(0, 10)
                .mapToObj(j -> api.put("eventual/keys/e%FF" + i + j, "").expect(200))
                .toList()
                .get(0));
    api.put("eventual/keys/f", "").expect(200);

    Reply first = api.delete("eventual/keys?start=e&end=f").expect(200, "'deleted':250,");
    api.delete("eventual/keys?start=e&end=f" + cursor(first))
        .expect(200, "{'deleted':10,'superseded':0}");
    assertEquals(List.of("f"), keys("eventual/keys?start=e&end=g"));
  }

  @Test
  void aKeyedEventualDeletionSparesLaterRows() {
    api.put("eventual/keys/r1", "", ApiClient.keyFromMillisAgo(2000)).expect(200);
    String[] key = ApiClient.keyFromMillisAgo(1000);
    api.put("eventual/keys/r2", "").expect(200);

    api.delete("eventual/keys?prefix=r", key).expect(200, "{'deleted':1,'superseded':1}");
    assertEquals(List.of("r2"), keys("eventual/keys?prefix=r"));
  }

  private static void fill(String prefix, int batches) {
    for (int batch = 0; batch < batches; batch++) {
      String writes =
          IntStream.range(500 * batch, 500 * batch + 500)
              .mapToObj(i -> "{'op':'put','key':'%s%d','value':''}".formatted(prefix, i))
              .collect(Collectors.joining(","));
      api.batch("strong", "{'writes':[" + writes + "]}").expect(200);
    }
  }

  private static void reshard(ChangeShardsRequest.Builder change) {
    var unused = node.admin().changeShards(change.build());
    Await.until(
        "the migration ends",
        () ->
            node.admin().getCluster(GetClusterRequest.getDefaultInstance()).getMigrationsCount()
                == 0);
  }

  private static String cursor(Reply reply) {
    return "&cursor=" + reply.json().get("cursor").getAsString();
  }

  private static List<String> keys(String scan) {
    return ApiClient.column(api.get(scan).json(), "rows", "key");
  }
}
