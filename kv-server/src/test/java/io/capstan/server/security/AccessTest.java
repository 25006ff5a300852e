package io.capstan.server.security;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.UserRecord;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.security.Caller.Proof;
import io.capstan.v1.Grant;
import io.capstan.v1.Role;
import io.capstan.v1.SlowRequest;
import io.capstan.v1.User;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class AccessTest {
  private static final Need READ = Need.of(Role.ROLE_READ, "orders");
  private static final Need WRITE = Need.of(Role.ROLE_WRITE, "orders");

  private final AtomicLong now = new AtomicLong(1_000);
  private final AtomicReference<ClusterState> cluster = new AtomicReference<>();
  private final Access access = new Access(cluster::get, () -> Instant.ofEpochMilli(now.get()));
  private final String token = Tokens.create("shop");

  AccessTest() {
    setOnlyUser(shop(token, Role.ROLE_READ));
  }

  @Test
  void actionsWaitForAStalledAuditLogWithoutAThreadAndUpToALimit() {
    Queue<Runnable> writer = new ArrayDeque<>();
    var stalled = new Access(cluster::get, () -> Instant.EPOCH, writer::add);
    Caller shop = access.holder(token, "");
    var started = new AtomicLong();
    Supplier<CompletableFuture<Long>> action =
        () ->
            stalled
                .perform(
                    shop,
                    new Need(Role.ROLE_READ, "orders", "count"),
                    Runnable::run,
                    () -> CompletableFuture.completedFuture(started.incrementAndGet()))
                .toCompletableFuture();

    var waiting = Stream.generate(action).limit(AuditQueue.WAITING_MAX).toList();
    assertEquals(0, started.get());
    assertRefused(Failure.OVERLOADED, () -> action.get().getNow(0L));

    writer.remove().run();
    assertEquals(1, started.get());
    assertEquals(0, waiting.get(0).getNow(0L), "the outcome is not recorded yet");
    var last = action.get();
    while (!writer.isEmpty()) {
      writer.remove().run();
    }
    assertEquals(AuditQueue.WAITING_MAX + 1, last.getNow(0L));
  }

  @Test
  void aUserMayDoWhatTheRoleAllowsAndNoMore() {
    Caller shop = access.holder(token, "");

    assertDoesNotThrow(() -> access.check(shop, READ));
    assertRefused(Failure.PERMISSION_DENIED, () -> access.check(shop, WRITE));
    assertRefused(
        Failure.PERMISSION_DENIED, () -> access.check(shop, Need.of(Role.ROLE_READ, "carts")));
    assertRefused(Failure.PERMISSION_DENIED, () -> access.check(shop, Need.admin("drain n1")));
    assertEquals(3, access.refusals());
  }

  @Test
  void aHigherRoleIncludesTheLowerOnes() {
    setOnlyUser(shop(token, Role.ROLE_ADMIN));
    Caller shop = access.holder(token, "");

    assertDoesNotThrow(() -> access.check(shop, WRITE));
    assertRefused(Failure.PERMISSION_DENIED, () -> access.check(shop, Need.admin("drain n1")));
  }

  @Test
  void anExpiredOrReplacedTokenIsRefused() {
    Caller shop = access.holder(token, "");
    now.set(2_000);

    assertRefused(Failure.UNAUTHENTICATED, () -> access.holder(token, ""));
    assertRefused(Failure.UNAUTHENTICATED, () -> access.check(shop, READ));

    now.set(1_000);
    setOnlyUser(shop(Tokens.create("shop"), Role.ROLE_READ));
    assertRefused(Failure.UNAUTHENTICATED, () -> access.check(shop, READ));
  }

  @Test
  void anUnknownTokenIsRefused() {
    for (String wrong : new String[] {"", "x", "capstan.", "capstan.shop.x", "capstan.ann.x"}) {
      assertRefused(Failure.UNAUTHENTICATED, () -> access.holder(wrong, ""));
    }
  }

  @Test
  void aCertificateGrantsThePermissionsOfItsUser() {
    assertDoesNotThrow(() -> access.check(certificate("admin"), Need.admin("drain n1")));
    assertDoesNotThrow(() -> access.check(certificate("shop"), READ));
    assertRefused(Failure.PERMISSION_DENIED, () -> access.check(certificate("ann"), READ));
  }

  @Test
  void theBackupRoleAllowsBackupsAndNothingElse() {
    KnownUser nightly = KnownUser.of("nightly", Role.ROLE_BACKUP, "");
    setOnlyUser(nightly.record());
    Caller caller = access.holder(nightly.token(), "");

    assertDoesNotThrow(() -> access.check(caller, Need.of(Role.ROLE_BACKUP, "")));
    for (Need other : List.of(READ, WRITE, Need.admin("drain n1"))) {
      assertRefused(Failure.PERMISSION_DENIED, () -> access.check(caller, other));
    }
  }

  @Test
  void backupsNeedTheBackupRoleOrAClusterAdministrator() {
    Need backup = Need.of(Role.ROLE_BACKUP, "");
    setOnlyUser(KnownUser.of("shop", Role.ROLE_WRITE, "").record());
    assertRefused(Failure.PERMISSION_DENIED, () -> access.check(certificate("shop"), backup));
    setOnlyUser(KnownUser.of("shop", Role.ROLE_ADMIN, "orders").record());
    assertRefused(Failure.PERMISSION_DENIED, () -> access.check(certificate("shop"), backup));
    setOnlyUser(KnownUser.of("shop", Role.ROLE_ADMIN, "").record());
    assertDoesNotThrow(() -> access.check(certificate("shop"), backup));
  }

  private static Caller certificate(String name) {
    return new Caller(name, Proof.CERTIFICATE, ByteString.EMPTY, "");
  }

  @Test
  void aUserSeesOnlyTheSlowKeysThatItMayReadAndItsOwnName() {
    SlowRequest own = slow("shop", "salaries", "orders");
    SlowRequest readable = slow("payroll", "orders", "salaries");
    List<SlowRequest> all = List.of(own, readable);

    assertEquals(
        List.of(own.toBuilder().clearKey().build(), readable.toBuilder().clearUser().build()),
        SlowRequestVisibility.forCaller(all, access.holder(token, ""), access));
    assertEquals(0, access.refusals());
    assertEquals(
        all,
        SlowRequestVisibility.forCaller(
            all, new Caller(Access.ADMIN, Caller.Proof.CERTIFICATE, ByteString.EMPTY, ""), access));
    assertEquals(
        SlowRequestVisibility.anonymous(all),
        SlowRequestVisibility.forCaller(
            all, new Caller("shop", Caller.Proof.NONE, ByteString.EMPTY, ""), access));
  }

  private static SlowRequest slow(String user, String... keyspaces) {
    return SlowRequest.newBuilder()
        .setUser(user)
        .addAllKeyspaces(List.of(keyspaces))
        .setKey(ByteString.copyFromUtf8("key"))
        .build();
  }

  private void setOnlyUser(UserRecord user) {
    cluster.set(new ClusterState(ClusterMetadata.newBuilder().addUsers(user).build()));
  }

  private static UserRecord shop(String token, Role role) {
    ByteString salt = Tokens.salt();
    return UserRecord.newBuilder()
        .setUser(
            User.newBuilder()
                .setName("shop")
                .addGrants(Grant.newBuilder().setRole(role).setKeyspace("orders"))
                .setHasToken(true)
                .setTokenExpiresMillis(2_000))
        .setSalt(salt)
        .setTokenHash(Tokens.hash(salt, token))
        .build();
  }

  private static void assertRefused(Failure failure, Executable action) {
    assertEquals(failure, assertThrows(CapstanException.class, action).failure());
  }
}
