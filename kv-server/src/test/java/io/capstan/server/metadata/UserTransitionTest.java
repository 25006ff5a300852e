package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.UserChange;
import io.capstan.log.v1.UserRecord;
import io.capstan.v1.Grant;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest.Grants;
import org.junit.jupiter.api.Test;

class UserTransitionTest {
  private static final ClusterMetadata NO_USERS = ClusterMetadata.getDefaultInstance();

  @Test
  void aChangeKeepsUnspecifiedFields() {
    ClusterMetadata state = UserTransition.change(NO_USERS, grants(Role.ROLE_READ)).getMetadata();
    state = UserTransition.change(state, token("t1")).getMetadata();
    state = UserTransition.change(state, grants(Role.ROLE_WRITE)).getMetadata();

    UserRecord shop = state.getUsers(0);
    assertEquals(1, state.getUsersCount());
    assertEquals(3, state.getEpoch());
    assertEquals(Role.ROLE_WRITE, shop.getUser().getGrants(0).getRole());
    assertEquals("t1", shop.getTokenHash().toStringUtf8());
    assertTrue(shop.getUser().getHasToken());
  }

  @Test
  void aNewTokenDoesNotBringARemovedUserBack() {
    ClusterMetadata state = UserTransition.change(NO_USERS, grants(Role.ROLE_READ)).getMetadata();
    state = UserTransition.remove(state, "shop").getMetadata();

    MetadataResult late = UserTransition.change(state, token("t1"));

    assertTrue(late.hasError());
    assertEquals(state, late.getMetadata());
    assertTrue(UserTransition.remove(state, "shop").hasError());
  }

  private static UserChange grants(Role role) {
    return UserChange.newBuilder()
        .setName("shop")
        .setGrants(Grants.newBuilder().addGrants(Grant.newBuilder().setRole(role)))
        .build();
  }

  private static UserChange token(String hash) {
    return UserChange.newBuilder()
        .setName("shop")
        .setTokenHash(ByteString.copyFromUtf8(hash))
        .build();
  }
}
