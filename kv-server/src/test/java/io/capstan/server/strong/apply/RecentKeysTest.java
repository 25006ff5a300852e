package io.capstan.server.strong.apply;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.ring.KeyRanges;
import io.capstan.server.core.history.History;
import io.capstan.v1.KeyRange;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecentKeysTest {
  private static final KeyRange WATCHED = KeyRanges.one(copyFromUtf8("watched"));

  private final RecentKeys recent = new RecentKeys();

  private void add(long revision, String key, boolean unlisted, boolean skipped) {
    recent.polled(1);
    recent.add(
        1, new History.Added(revision, revision, List.of(copyFromUtf8(key)), unlisted, skipped, 0));
  }

  @Test
  void onlyKnownRevisionsOfOtherKeysAreSkipped() {
    add(5, "other", false, false);
    add(6, "watched", false, false);
    add(7, "other", false, false);

    assertEquals(
        List.of(4L, 6L, 6L, 8L, 8L, 9L),
        LongStream.rangeClosed(4, 9)
            .mapToObj(from -> recent.firstChange(1, WATCHED, from))
            .toList());
    assertEquals(5, recent.firstChange(2, WATCHED, 5));
  }

  @ParameterizedTest
  @ValueSource(strings = {"gap", "unlisted", "skipped", "evicted"})
  void nothingIsSkippedAcrossUnknownKeys(String cause) {
    add(5, "other", false, false);
    add(
        cause.equals("gap") ? 7 : 6,
        "k".repeat(cause.equals("evicted") ? RecentKeys.BYTES_MAX : 1),
        cause.equals("unlisted"),
        cause.equals("skipped"));

    assertEquals(5, recent.firstChange(1, WATCHED, 5));
    assertEquals(6, recent.firstChange(1, WATCHED, 6));
  }
}
