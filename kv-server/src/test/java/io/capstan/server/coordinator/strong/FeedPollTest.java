package io.capstan.server.coordinator.strong;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedRead;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import org.junit.jupiter.api.Test;

class FeedPollTest {
  private final Keyspace.Builder keyspace = Keyspace.newBuilder().setMode(Mode.MODE_STRONG);
  private final FeedRead.Builder read =
      FeedRead.newBuilder().setFrom(FeedBookmark.newBuilder().setId(7));

  @Test
  void aNodeThatHasNotHeardOfTheFeedLeavesABookmarkToTheShard() {
    assertDoesNotThrow(this::check);
  }

  @Test
  void aKeyspaceWithoutAFeedIssuesNoBookmark() {
    read.setNow(true);
    assertUnsupported();
  }

  @Test
  void aKeyspaceThatCannotHaveAFeedRefusesEveryBookmark() {
    keyspace.setMode(Mode.MODE_EVENTUAL);
    assertUnsupported();
  }

  private void assertUnsupported() {
    assertEquals(
        Failure.OPERATION_UNSUPPORTED, assertThrows(CapstanException.class, this::check).failure());
  }

  private void check() {
    FeedPoll.check(keyspace.build(), read.build());
  }
}
