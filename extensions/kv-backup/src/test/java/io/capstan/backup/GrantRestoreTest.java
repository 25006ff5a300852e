package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.ExportedUser;
import io.capstan.v1.Grant;
import io.capstan.v1.Role;
import io.capstan.v1.User;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GrantRestoreTest {
  private static final Grant WRITE = grant(Role.ROLE_WRITE, "orders");

  private final GrantRestore restore =
      new GrantRestore(
          List.of(
              ExportedUser.newBuilder()
                  .setName("shop")
                  .addGrants(WRITE)
                  .addGrants(grant(Role.ROLE_ADMIN, "carts"))
                  .addGrants(grant(Role.ROLE_READ, ""))
                  .build()),
          Set.of("orders"));

  @Test
  void onlyGrantsOnRestoredKeyspacesAreMissing() {
    assertEquals(List.of(WRITE), restore.missing(shop()));
  }

  @Test
  void aGrantIsNotMissingIfAnotherIncludesIt() {
    assertEquals(List.of(), restore.missing(shop(grant(Role.ROLE_ADMIN, "orders"))));
    assertEquals(List.of(), restore.missing(shop(grant(Role.ROLE_WRITE, ""))));
  }

  @Test
  void aRestoredGrantReplacesALowerRoleAndKeepsTheOthers() {
    Grant backup = grant(Role.ROLE_BACKUP, "");
    User user = shop(backup, grant(Role.ROLE_READ, "orders"));

    assertEquals(List.of(backup, WRITE), restore.request(user).getGrants().getGrantsList());
  }

  private static User shop(Grant... grants) {
    return User.newBuilder().setName("shop").addAllGrants(List.of(grants)).build();
  }

  private static Grant grant(Role role, String keyspace) {
    return Grant.newBuilder().setRole(role).setKeyspace(keyspace).build();
  }
}
