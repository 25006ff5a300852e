package io.capstan.history;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.KeyRange;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.SliceRange;
import io.capstan.watch.FeedBookmarks;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The requests and wake-ups that readers cost, and their pages compared with direct reads. */
@Timeout(120)
class ChangeDispatcherTest {
  private ModelLog log = new ModelLog(false);
  private ChangeDispatcher dispatcher = new ChangeDispatcher(log, log, ChangeDispatcher.LOCAL);

  private void use(boolean feed, int exactPolls) {
    log = new ModelLog(feed);
    dispatcher = new ChangeDispatcher(log, log, exactPolls);
  }

  private PendingPage park(String key) {
    return park(KeyRanges.one(copyFromUtf8(key)), log);
  }

  private PendingPage park(KeyRange keys, ChangeSource source) {
    return dispatcher.read("scope", log.request(keys, log.end).setContinues(true).build(), source);
  }

  private void passSeconds(int seconds) {
    for (int i = 0; i < seconds; i++) {
      log.passSecond();
      log.settle();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void idleReadersCostOnePollAndOneTimerAndSurviveCompactions(boolean feed) {
    use(feed, ChangeDispatcher.LOCAL);
    List<PendingPage> idle =
        IntStream.range(0, 10_000)
            .mapToObj(i ->
                i % 2 == 0
                    ? park("k" + i)
                    : park(KeyRanges.prefix(copyFromUtf8("k" + i + "/")), log))
            .toList();
    passSeconds(2);
    log.requests = 0;

    for (int i = 0; i < 20; i++) {
      log.put("k-unwatched");
      log.settle();
      log.compacted = log.end;
      passSeconds(1);
    }
    assertEquals(40, log.requests);
    assertEquals(1, log.timers.size());

    log.put("k42", "k43/a");
    log.settle();
    assertEquals(idle.subList(42, 44), idle.stream().filter(PendingPage::isDone).toList());
    assertEquals(1, idle.get(43).join().getChangesCount());
    assertEquals(41, log.requests);

    idle.forEach(reader -> reader.cancel(false));
    passSeconds(4);
    assertTrue(log.calls.isEmpty() && log.timers.isEmpty());
  }

  @Test
  void aClientWithFewWatchesDownloadsOnlyTheirChangesOnce() {
    use(false, ChangeDispatcher.REMOTE);
    List<PendingPage> readers = List.of(park("a"), park("a"), park("z"));
    log.put("a", "m", "z");
    log.settle();

    assertTrue(readers.stream().allMatch(PendingPage::isDone));
    assertEquals(2, log.returned);
  }

  @Test
  void aPollNarrowsAfterAWideReaderHasLeft() {
    PendingPage wide = park(KeyRanges.ALL, log);
    PendingPage narrow = park("a");
    wide.cancel(false);
    passSeconds(10);
    log.put("b");
    log.settle();

    assertEquals(narrow.selection.keys(), log.calls.get(0).request().getKeys());
  }

  @Test
  void aSplitLeavesOnePollPerShardAndWakesNobody() {
    use(true, ChangeDispatcher.LOCAL);
    List<PendingPage> idle = IntStream.range(0, 500).mapToObj(i -> park("k" + i)).toList();
    passSeconds(2);
    log.shards = log.knownShards = 4;
    passSeconds(3);

    assertEquals(4, log.calls.size());
    assertTrue(idle.stream().noneMatch(PendingPage::isDone));
  }

  @Test
  void aReaderThatLosesItsRoleFailsAloneEvenWhileIdle() {
    ChangeSource revoked =
        new ChangeSource() {
          @Override
          public CompletionStage<ChangesResult> send(ReadChanges request) {
            return log.send(request);
          }

          @Override
          public void authorize() {
            throw CapstanException.of(Failure.PERMISSION_DENIED, "revoked");
          }
        };
    PendingPage sender = park(KeyRanges.ALL, request -> log.send(request));
    PendingPage allowed = park("a");
    PendingPage idle = park(KeyRanges.ALL, revoked);
    log.fail(0, Failure.UNAUTHENTICATED);
    passSeconds(1);
    assertTrue(sender.isCompletedExceptionally() && idle.isCompletedExceptionally());

    PendingPage woken = park(KeyRanges.ALL, revoked);
    log.put("a");
    log.settle();
    assertTrue(woken.isCompletedExceptionally());
    assertEquals(1, allowed.join().getChangesCount());
  }

  @Test
  void onlyARunningWatchReadsTheWindowWhichIsBounded() {
    PendingPage idle = List.of(park(KeyRanges.ALL, log), park("idle")).get(1);
    log.put("a");
    log.settle();
    log.compacted = log.end;
    ReadChanges.Builder old = log.request(KeyRanges.ALL, 1);

    PendingPage fresh = dispatcher.read("scope", old.build(), log);
    assertEquals(
        1, dispatcher.read("scope", old.setContinues(true).build(), log).join().getChangesCount());
    log.put("b".repeat(ChangeWindow.BYTES_MAX));
    log.settle();
    PendingPage slow = dispatcher.read("scope", old.build(), log);
    log.settle();

    assertTrue(fresh.isCompletedExceptionally() && slow.isCompletedExceptionally());
    assertFalse(idle.isDone());
  }

  @Test
  void aCurrentReaderDoesNotWaitForTheBacklogOfAnother() {
    log.pageSize = 1;
    IntStream.range(0, 50).forEach(i -> log.put("old"));
    PendingPage lagging = dispatcher.read("scope", log.request(KeyRanges.ALL, 1).build(), log);
    PendingPage current = park("new");
    log.put("new");
    log.settle();

    assertTrue(lagging.isDone() && current.isDone());
    assertEquals(2, log.requests);
  }

  @Test
  void readersReceiveExactlyWhatDirectReadsReturn() {
    for (int seed = 0; seed < 200; seed++) {
      use(seed % 2 == 0, seed % 3);
      Random random = new Random(seed);
      log.pageSize = 1 + random.nextInt(6);
      List<Follower> followers = new ArrayList<>();
      for (int step = 0; step < 400; step++) {
        step(random, followers);
      }
      for (int round = 0; round < 5; round++) {
        passSeconds(1);
        while (followers.stream().filter(Follower::proceed).count() > 0) {
          log.settle();
        }
      }
      for (Follower follower : followers) {
        List<Change> expected = log.page(follower.first, Integer.MAX_VALUE, 1).getChangesList();
        assertEquals(byKey(expected), byKey(follower.received), "seed " + seed);
      }
    }
  }

  private static Map<ByteString, List<Change>> byKey(List<Change> changes) {
    return changes.stream().collect(Collectors.groupingBy(Change::getKey));
  }

  private void step(Random random, List<Follower> followers) {
    int choice = random.nextInt(100);
    if (choice < 4 || followers.isEmpty()) {
      followers.add(new Follower(randomRequest(random)));
    } else if (choice < 16) {
      log.put(
          Stream.generate(() -> key(random)).limit(1 + random.nextInt(4)).toArray(String[]::new));
    } else if (choice < 19) {
      log.passSecond();
    } else if (choice < 21) {
      log.knownShards = log.shards;
      log.shards = 1 << random.nextInt(3);
    } else if (choice < 24 && !log.feed) {
      var reads = followers.get(random.nextInt(followers.size())).reads;
      reads.keySet().forEach(read -> read.completeAfterRevision(log.end - 1));
    } else if (choice < 60 || log.calls.isEmpty()) {
      followers.get(random.nextInt(followers.size())).proceed();
    } else if (choice < 63) {
      log.fail(
          random.nextInt(log.calls.size()),
          List.of(Failure.UNAVAILABLE, Failure.REVISION_COMPACTED, Failure.UNAUTHENTICATED)
              .get(choice - 60));
    } else {
      log.answer(random.nextInt(log.calls.size()));
    }
  }

  private static String key(Random random) {
    return Integer.toString(random.nextInt(27), 3);
  }

  private ReadChanges randomRequest(Random random) {
    ByteString key = copyFromUtf8(key(random));
    KeyRange between =
        KeyRange.newBuilder().setStart(key).setEnd(copyFromUtf8(key(random))).build();
    KeyRange keys =
        List.of(KeyRanges.one(key), KeyRanges.prefix(key), between, KeyRanges.ALL)
            .get(random.nextInt(4));
    ReadChanges.Builder request =
        log.request(
            keys,
            random.nextBoolean() ? log.end : 1 + random.nextLong(log.end + (log.feed ? 0 : 9)));
    if (log.feed) {
      request.getFeedBuilder().setKeysOnly(random.nextBoolean()).setLimit(random.nextInt(3));
    } else {
      request.setWantBefore(random.nextBoolean());
    }
    return (random.nextBoolean() ? request.setWaitMillis(1000) : request).build();
  }

  /** A watch that retries every failure, and divides its bookmark after a split. */
  private final class Follower {
    final ReadChanges first;
    final List<Change> received = new ArrayList<>();
    final Map<PendingPage, ReadChanges> reads = new LinkedHashMap<>();

    Follower(ReadChanges first) {
      this.first = first;
      read(first);
    }

    private void read(ReadChanges request) {
      reads.put(dispatcher.read("scope", request, log), request);
    }

    boolean proceed() {
      List<PendingPage> done = reads.keySet().stream().filter(PendingPage::isDone).toList();
      for (PendingPage read : done) {
        ReadChanges request = requireNonNull(reads.remove(read));
        if (read.isCompletedExceptionally()) {
          read(request);
        } else {
          take(request.toBuilder().setContinues(true), read.join());
        }
      }
      return !done.isEmpty();
    }

    private void take(ReadChanges.Builder request, ChangesResult page) {
      received.addAll(page.getChangesList());
      if (!log.feed) {
        read(request.setFrom(page.getNext()).build());
        return;
      }
      FeedBookmark next = page.getFeed().getNext();
      SliceRange rest =
          SliceRanges.between(SliceRanges.end(FeedBookmarks.span(next)), Token.SLICES);
      for (FeedBookmark part :
          List.of(next, FeedBookmarks.within(request.getFeed().getFrom(), rest))) {
        if (part.getCursorsCount() > 0) {
          request.getFeedBuilder().setFrom(part);
          read(request.build());
        }
      }
    }
  }
}
