package io.capstan.client;

import static io.capstan.client.LostWrites.lost;
import static io.capstan.client.LostWrites.version;
import static io.capstan.client.LostWrites.write;
import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.error.Failure;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Conflict;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Outcome;
import io.capstan.v1.PutResult;
import io.capstan.v1.RequestFrame;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests merging the conflict journals of several nodes, and restoring lost writes. */
final class ConflictsTest {
  private FakeCluster cluster;
  private CapstanClient client;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    client = cluster.client().prefer("n1").build();
    for (String name : List.of("e", "unread")) {
      KeyspaceOptions usual = KeyspaceOptions.getDefaultInstance();
      done(client.admin().createKeyspace(name, Mode.MODE_EVENTUAL, usual));
      var journal = AlterKeyspaceRequest.newBuilder().setName(name).setConflictJournal(10);
      done(client.admin().alterKeyspace(journal.build()));
    }
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  private static List<String> values(Conflicts.Found found) {
    return found.conflicts().stream()
        .map(each -> each.getLost().getValue().toStringUtf8())
        .toList();
  }

  private Conflicts.Found list(String keyspace, long limit) throws Exception {
    return done(client.conflicts(keyspace).list(new byte[0], limit, 0));
  }

  @Test
  void eachLostWriteIsListedOnceWithTheLatestRowThatAnyNodeHas() throws Exception {
    Conflict early = lost("a", "1", 1, 8);
    Conflict late = lost("a", "1", 1, 5);
    cluster.node(1).conflicts(early.toBuilder().setPresent(write("old", 8)).build());
    cluster
        .node(2)
        .conflicts(late.toBuilder().setPresent(write("now", 9)).build(), lost("b", "2", 2, 9));
    cluster.node(3).conflicts(lost("a", "3", 3, 9));
    Conflicts.Found found = list("e", 0);
    assertEquals(List.of("1", "3", "2"), values(found));
    assertEquals(version(5), found.conflicts().get(0).getLostTo());
    assertEquals("now", found.conflicts().get(0).getPresent().getValue().toStringUtf8());
    assertEquals("now", found.conflicts().get(1).getPresent().getValue().toStringUtf8());
    assertFalse(found.more());
  }

  @Test
  void theLimitAppliesToTheMergedOrderOfAllNodes() throws Exception {
    cluster.node(1).conflicts(lost("a", "1", 1, 9), lost("d", "4", 4, 9), lost("e", "5", 5, 9));
    cluster.node(2).conflicts(lost("b", "2", 2, 9), lost("c", "3", 3, 9), lost("f", "6", 6, 9));
    List<String> all = List.of("1", "2", "3", "4", "5", "6");
    for (int limit = 1; limit <= 6; limit++) {
      Conflicts.Found found = list("e", limit);
      assertEquals(all.subList(0, limit), values(found));
      assertEquals(limit < 6, found.more(), "limit " + limit);
    }
  }

  @Test
  void aFailingNodeIsReportedAndTheOthersAreListed() throws Exception {
    cluster.node(2).conflicts(lost("b", "2", 2, 9));
    cluster.node(3).conflicts(lost("c", "3", 3, 9));
    Conflicts.Found found = list("unread", 0);
    assertEquals(List.of("3"), values(found));
    assertEquals(Set.of("n2"), found.silent().keySet());
  }

  @Test
  void aMissingJournalTakesPrecedenceOverAnUnavailableNode() throws Exception {
    var failure = failed(client.conflicts("none").list(new byte[0], 0, 0));
    assertEquals(Failure.OPERATION_UNSUPPORTED, failure.failure());
  }

  @Test
  void theWriteAfterARestoreCarriesTheRestoredVersion() throws Exception {
    var stored = Outcome.newBuilder().setPut(PutResult.newBuilder().setVersion(version(5)));
    cluster.node(1).next(Behaviour.honest(), Behaviour.answer(stored.build()));
    done(client.conflicts("e").restore(lost("a", "lost", 1, 2)));
    done(client.keyspaceAsync("e").put(bytes("a"), bytes("next")));
    assertEquals(version(5), put("next").getHeader().getSeenVersion());
  }

  private RequestFrame.Item put(String value) throws Exception {
    RequestFrame.Item item = cluster.node(1).received();
    while (!item.getOperation().getPut().getValue().toStringUtf8().equals(value)) {
      item = cluster.node(1).received();
    }
    return item;
  }

  @Test
  void aRestoreCarriesTheLostVersionAsItsSeenVersion() throws Exception {
    done(client.keyspaceAsync("e").put(bytes("a"), bytes("now")));
    done(client.conflicts("e").restore(lost("a", "lost", 1, 2)));
    assertEquals("lost", cluster.row("a"));
    assertEquals(version(1), put("lost").getHeader().getSeenVersion());
  }

  @Test
  void aDeletionIsRestoredToo() throws Exception {
    done(client.keyspaceAsync("e").put(bytes("a"), bytes("now")));
    Conflict deletion = lost("a", "", 1, 2);
    var deleted = deletion.getLost().toBuilder().setDeleted(true);
    done(client.conflicts("e").restore(deletion.toBuilder().setLost(deleted).build()));
    assertNull(cluster.row("a"));
  }

  @Test
  void anExpiredValueIsNotRestored() throws Exception {
    Conflict lost = lost("a", "brief", 1, 2);
    var expired = lost.getLost().toBuilder().setExpiresAtMillis(3);
    var failure = failed(client.conflicts("e").restore(lost.toBuilder().setLost(expired).build()));
    assertEquals(Failure.INVALID_ARGUMENT, failure.failure());
    assertTrue(
        failure.error().getMessage().contains("the lost value expired at"), failure::toString);
  }
}
