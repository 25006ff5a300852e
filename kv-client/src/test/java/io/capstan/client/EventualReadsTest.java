package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.fake.FakeTicker;
import io.capstan.error.Failure;
import io.capstan.ring.Token;
import io.capstan.session.SessionToken;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the session floors and the splitting of reads in EVENTUAL keyspaces. */
@Timeout(60)
class EventualReadsTest {
  private final FakeCluster cluster;

  EventualReadsTest() throws Exception {
    cluster = new FakeCluster(1);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private static void create(CapstanClient client, String keyspace) throws Exception {
    done(
        client
            .admin()
            .createKeyspace(keyspace, Mode.MODE_EVENTUAL, KeyspaceOptions.getDefaultInstance()));
  }

  @Test
  void aReadOfAKeyspaceMissingFromTheViewCarriesItsFloor() throws Exception {
    Stamp seen = new Stamp(HybridTime.ofMillis(7), 1, 2, 3);
    long key = Token.of(bytes("a"));
    SessionToken session =
        SessionToken.empty(SessionToken.fingerprint("fake")).withStamp(9, key, seen);
    try (CapstanClient early = cluster.client().prefer("n1").session(session).build();
        CapstanClient other = cluster.client().build()) {
      done(early.keyspaceAsync("k").get(bytes("a")));
      cluster.node(1).received();
      create(other, "later");
      done(early.keyspaceAsync("later").get(bytes("a")));
      SessionToken carried =
          SessionToken.parse(cluster.node(1).received().getHeader().getSession().toByteArray());
      assertEquals(Optional.of(seen), carried.exact(9, key));
    }
  }

  @Test
  void allPartsOfASplitBatchGetShareOneDeadline() throws Exception {
    FakeTicker ticker = new FakeTicker();
    CountDownLatch halves = new CountDownLatch(2);
    Behaviour slow =
        (item, link) -> {
          if (item.getOperation().getBatchGet().getKeysCount() > 1) {
            ticker.advance(Duration.ofSeconds(1));
            Behaviour.refuse(Failure.LIMIT_EXCEEDED).handle(item, link);
          } else {
            halves.countDown();
          }
        };
    try (CapstanClient client =
        cluster.client().ticker(ticker).deadline(Duration.ofSeconds(6)).build()) {
      create(client, "e");
      List<byte[]> keys = keysOfOneSlice(2);
      done(client.keyspaceAsync("e").get(keys.get(0)));
      for (int number = 1; number <= 3; number++) {
        cluster.node(number).always(slow);
      }
      var read = client.keyspaceAsync("e").batchGet(keys);
      halves.await();
      ticker.advance(Duration.ofSeconds(5));
      assertEquals(Failure.UNAVAILABLE, failed(read).failure());
    }
  }

  private static List<byte[]> keysOfOneSlice(int number) {
    return IntStream.range(0, 5000)
        .mapToObj(i -> bytes("k" + i))
        .filter(key -> Token.sliceOf(key) == 7)
        .limit(number)
        .toList();
  }

  @Test
  void aBatchGetIsSplitIfItsResponseIsTooLarge() throws Exception {
    Behaviour oneByOne =
        (item, link) ->
            (item.getOperation().getBatchGet().getKeysCount() > 1
                    ? Behaviour.refuse(Failure.LIMIT_EXCEEDED)
                    : Behaviour.honest())
                .handle(item, link);
    try (CapstanClient client = cluster.client().build()) {
      create(client, "e");
      List<byte[]> keys = keysOfOneSlice(5);
      for (byte[] key : keys) {
        done(client.keyspaceAsync("e").put(key, key));
      }
      for (int number = 1; number <= 3; number++) {
        cluster.node(number).always(oneByOne);
      }
      List<Optional<Value>> rows = done(client.keyspaceAsync("e").batchGet(keys)).value();
      for (int i = 0; i < keys.size(); i++) {
        assertArrayEquals(keys.get(i), rows.get(i).orElseThrow().bytes());
      }
    }
  }
}
