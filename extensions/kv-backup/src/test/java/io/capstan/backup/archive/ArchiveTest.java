package io.capstan.backup.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.routing.ClusterView;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedPage;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Shard;
import io.capstan.watch.FeedBookmarks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests of chains over a made-up feed, in which change N has position N and time N. */
class ArchiveTest {
  private static final String PREFIX = Chain.prefix(new ClusterView(cluster()), 1, 1);

  @TempDir private Path root;
  private Archive archive;
  private ChainWriter writer;
  private BackupManifest first;

  @BeforeEach
  void start() throws IOException {
    archive = new Archive(new DirectoryStorage(root));
    writer = ChainWriter.start(archive, PREFIX, at(1));
    first = backUp(1);
  }

  @Test
  void twoFollowersThatCrashLeaveEachChangeOnceAfterEveryBackup() throws IOException {
    var random = new Random(1);
    ChainWriter[] writers = {writer, new ChainWriter(archive, chain())};
    List<BackupManifest> backups = new ArrayList<>(List.of(first));
    long end = 1;
    for (int step = 0; step < 150; step++) {
      int who = random.nextInt(2);
      end += random.nextInt(5);
      read(writers[who], end - random.nextInt(4), 2000);
      switch (random.nextInt(12)) {
        case 0 -> writers[who] = new ChainWriter(archive, chain());
        case 1 -> backups.add(backUp(end));
        case 2, 3, 4, 5 -> writers[who].flush();
        default -> {}
      }
    }
    read(writers[0], ++end, 0);
    writers[0].flush();
    for (; !backups.isEmpty(); backups.remove(0)) {
      archive.prune(backups);
      assertEquals(List.of(), new ChainCheck(archive, writer.chain()).problems(backups));
      Window window = chain().windows(backups).get(0);
      assertEquals(end - 1, window.untilMillis());
      assertEquals(LongStream.range(window.fromMillis(), end).boxed().toList(), replay(window));
    }
    archive.prune(backups);
    assertEquals(List.of(), archive.chainNames(""));
  }

  @Test
  void smallSegmentsAreMergedWhileAReaderContinues() throws IOException {
    var reader = new ChainReader(archive, chain().windows(List.of(first)).get(0));
    List<Change> changes = new ArrayList<>();
    for (int end = 2; end <= 65; end++) {
      append(end, 9000);
      assertTrue(chain().segments().size() <= 6);
      assertTrue(end % 8 != 0 || reader.advance(changes::add));
    }
    while (reader.completeMillis() < 65) {
      assertTrue(reader.advance(changes::add));
    }
    assertEquals(64, changes.size());
  }

  @Test
  void anIdleFeedAddsNoFiles() throws IOException {
    for (int millis = 2; millis <= 10; millis++) {
      writer.add(page(1, millis).build(), millis);
      writer.flush();
    }
    assertEquals(List.of(10L), chain().segments().stream().map(Segment::completeMillis).toList());
  }

  @Test
  void aCorruptSegmentEndsOnlyTheWindowsThatNeedIt() throws IOException {
    append(2, Archive.FULL_BYTES);
    append(3, Archive.FULL_BYTES);
    List<BackupManifest> backups = List.of(first, backUp(3));
    append(5, 1);
    Files.writeString(root.resolve(chain().segments().get(1).name()), "rot");

    assertEquals(List.of(1L), replay(chain().windows(backups).get(0)));
    assertEquals(2, new ChainCheck(archive, writer.chain()).problems(backups).size());
    assertEquals(
        List.of(1L, 4L), chain().windows(backups).stream().map(Window::untilMillis).toList());
    assertFalse(chain().windows(backups).get(0).unbroken());
    archive.prune(backups.subList(1, 2));
    assertEquals(
        Set.of("recent/"), archive.storage().list(Archive.FOLDER + writer.chain()).keySet());
    assertEquals(List.of(3L, 4L), replay(chain().windows(backups).get(1)));
  }

  @ParameterizedTest
  @CsvSource({"6, 5", "70000, 9"})
  void aClockThatGoesBackOrFarAheadEndsTheWindow(long clock, long until) throws IOException {
    append(10, 1);
    writer.add(page(10, clock).build(), 10);
    append(20, 1);
    assertEquals(until, chain().windows(List.of(first)).get(0).untilMillis());
  }

  @ParameterizedTest
  @CsvSource({"0, [001]", "9, '[001, 010]'", "10, [010]", "20, []", "99, []"})
  void retentionKeepsTheLatestBackupBeforeTheHorizonAndOneAfter(long horizon, String kept)
      throws IOException {
    List<BackupManifest> backups = List.of(first, backUp(10), backUp(20));
    append(30, 1);
    var needed =
        WindowRetention.needed(
            chain().windows(backups), List.of("001", "010"), Set.of(), any -> horizon);
    assertEquals(kept, needed.stream().map(window -> window.backup().getId()).toList().toString());
  }

  @Test
  void retentionAdvancesIfTheWindowIsLongerThanTheLatestBackups() throws IOException {
    List<BackupManifest> backups = new ArrayList<>(List.of(first));
    for (int now = 2; now <= 20; now++) {
      long horizon = now - 5L;
      List<String> expired = new ArrayList<>(backups.stream().map(BackupManifest::getId).toList());
      append(now, 1);
      backups.add(backUp(now));
      WindowRetention.needed(chain().windows(backups), expired, Set.of(), any -> horizon)
          .forEach(window -> expired.remove(window.backup().getId()));
      backups.removeIf(backup -> expired.contains(backup.getId()));

      long oldest = backups.get(0).getFeeds(0).getClockMillis();
      assertTrue(oldest <= Math.max(1, horizon) && oldest >= horizon - 5, oldest + " at " + now);
      assertTrue(backups.size() <= 3);
    }
  }

  private Chain chain() throws IOException {
    return archive.chain(writer.chain()).orElseThrow();
  }

  private List<Long> replay(Window window) throws IOException {
    List<Long> positions = new ArrayList<>();
    var reader = new ChainReader(archive, window);
    for (boolean more = true; more && reader.completeMillis() <= window.untilMillis(); ) {
      more = reader.advance(change -> positions.add(change.getEvent().getPosition()));
    }
    return positions;
  }

  private void append(long end, int bytes) throws IOException {
    read(writer, end, bytes);
    writer.flush();
  }

  private static void read(ChainWriter into, long wanted, int bytes) {
    long from = into.state().getNext().getCursors(0).getPosition();
    long end = Math.max(from, wanted);
    ChangesResult.Builder page = page(end, end);
    for (long position = from; position < end; position++) {
      Change.Builder change = page.addChangesBuilder();
      change.getAfterBuilder().setValue(ByteString.copyFrom(new byte[bytes]));
      change.getEventBuilder().setPosition(position).setTimeMillis(position);
    }
    into.add(page.build(), end);
  }

  private static ChangesResult.Builder page(long end, long millis) {
    return ChangesResult.newBuilder()
        .setFeed(
            FeedPage.newBuilder()
                .setNext(at(end))
                .setClockMillis(millis)
                .setCompleteMillis(millis));
  }

  private BackupManifest backUp(long position) throws IOException {
    var backup =
        BackupManifest.newBuilder().setId("%03d".formatted(position)).setCluster(cluster());
    backup
        .addFeedsBuilder()
        .setKeyspaceIncarnation(1)
        .setBookmark(at(position))
        .setClockMillis(position)
        .putSequences(writer.chain(), archive.sequence(writer.chain()));
    return backup.build();
  }

  private static GetClusterResponse cluster() {
    return GetClusterResponse.newBuilder()
        .setClusterId("test")
        .addShards(Shard.getDefaultInstance())
        .build();
  }

  private static FeedBookmark at(long position) {
    return FeedBookmarks.advance(FeedBookmarks.oldest(1, SliceRanges.ALL), position);
  }
}
