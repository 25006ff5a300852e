package io.capstan.server.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.UserChange;
import io.capstan.runtime.Timers;
import io.capstan.server.metadata.FakePeers;
import io.capstan.server.metadata.ManualMetadataLog;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.testing.Await;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.Grant;
import io.capstan.v1.RemoveUserRequest;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Keyspace drops that race with other changes before the upgrade from release 2 is finished. */
class UserAccountsTest {
  private final MembershipView view = new MembershipView();
  private final ManualMetadataLog log = new ManualMetadataLog(view);
  private final FakePeers peers = new FakePeers();
  private final MetadataGroup metadata =
      new MetadataGroup(view, peers, Await.LONGEST, Timers.system());
  private final UserAccounts users =
      new UserAccounts(view, metadata, peers, InstantSource.system());

  @BeforeEach
  void createUser() {
    metadata.open(log);
    grantOnAnotherNode("strong", "eventual");
  }

  @Test
  void aDropDoesNotRecreateARemovedUser() {
    var dropped = drop("strong");
    var removed = users.remove(RemoveUserRequest.newBuilder().setName("shop").build());

    finish(dropped, removed);

    assertTrue(view.get().user("shop").isEmpty());
  }

  @Test
  void aDropDoesNotUndoARevocation() {
    var set = users.set(SetUserRequest.newBuilder().setName("shop").setGrants(grants()).build());
    var dropped = drop("strong");

    finish(set, dropped);

    assertEquals(List.of(), currentGrants());
  }

  @Test
  void aGrantThatAnotherNodeWritesBackDuringADropIsRevoked() {
    var dropped = drop("strong");
    log.applyNext(); // the read
    log.applyNext(); // the revocation
    log.applyNext(); // the read that finds no more grants
    grantOnAnotherNode("strong");

    finish(dropped);

    assertEquals(List.of(), currentGrants());
  }

  @Test
  void theQueueIsBoundedAndContinuesAfterFailures() {
    for (int i = 0; i < ChangeQueue.PENDING_MAX; i++) {
      var unused = drop("unknown");
    }
    var rejected = drop("strong");
    log.applyAll();
    assertEquals(Failure.OVERLOADED, Await.code(rejected));

    finish(drop("strong"), drop("eventual"));

    assertEquals(List.of(), currentGrants());
  }

  private CompletionStage<Void> drop(String keyspace) {
    return users.dropKeyspace(DropKeyspaceRequest.newBuilder().setName(keyspace).build());
  }

  private void finish(CompletionStage<?>... changes) {
    log.applyAll();
    Stream.of(changes).forEach(Await::result);
  }

  private void grantOnAnotherNode(String... keyspaces) {
    UserChange.Builder change =
        UserChange.newBuilder().setName("shop").setGrants(grants(keyspaces));
    log.apply(MetadataCommand.newBuilder().setChangeUser(change).build());
  }

  private static SetUserRequest.Grants grants(String... keyspaces) {
    SetUserRequest.Grants.Builder grants = SetUserRequest.Grants.newBuilder();
    for (String keyspace : keyspaces) {
      grants.addGrantsBuilder().setRole(Role.ROLE_WRITE).setKeyspace(keyspace);
    }
    return grants.build();
  }

  private List<Grant> currentGrants() {
    return view.get().user("shop").orElseThrow().getUser().getGrantsList();
  }
}
