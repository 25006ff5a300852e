package io.capstan.server.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.runtime.Timers;
import io.capstan.server.metadata.FakePeers;
import io.capstan.server.metadata.ManualMetadataLog;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.testing.Await;
import io.capstan.v1.RemoveUserRequest;
import io.capstan.v1.RotateTokenRequest;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.SetUserResponse;
import io.capstan.v1.TokenHash;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokenOverlapTest {
  private long now = 1_000;
  private final InstantSource clock = () -> Instant.ofEpochMilli(now);
  private final MembershipView view = new MembershipView();
  private final ManualMetadataLog log = new ManualMetadataLog(view);
  private final FakePeers peers = new FakePeers();
  private final MetadataGroup metadata =
      new MetadataGroup(view, peers, Await.LONGEST, Timers.system());
  private final UserAccounts users = new UserAccounts(view, metadata, peers, clock);
  private final Access access = new Access(view, clock);
  private String first = "";

  @BeforeEach
  void createUserWithToken() {
    metadata.open(log);
    createUser();
    first = rotate(0, 0);
  }

  @Test
  void thePreviousTokenWorksUntilTheOverlapEndsEvenOnAnOpenStream() {
    finishUpgrade();
    Caller stream = access.holder(first, "");
    String second = rotate(0, 500);
    createUser(); // Changing grants leaves tokens alone.

    now = 1_499;
    access.check(stream, Need.KNOWN);
    assertEquals(List.of(first, second), valid(first, second, "capstan.shop.x"));
    assertEquals(1_500, listedOverlap());
    now = 1_500;
    assertThrows(CapstanException.class, () -> access.check(stream, Need.KNOWN));
    assertEquals(List.of(second), valid(first, second));
    assertEquals(0, listedOverlap());
  }

  @Test
  void aRepeatedRotationKeepsTheTokenInUseAndExtendsNothing() {
    finishUpgrade();
    String lost = rotate(700, 500);
    String third = rotate(0, 5_000);

    assertEquals(List.of(first, lost, third), valid(first, lost, third));
    now = 1_500;
    assertEquals(List.of(lost, third), valid(first, lost, third));
    now = 1_700;
    assertEquals(List.of(third), valid(first, lost, third));
  }

  @Test
  void aShorterOverlapAppliesToAllEarlierTokens() {
    finishUpgrade();
    String second = rotate(0, 5_000);
    String third = rotate(0, 10);
    now += 10;

    assertEquals(List.of(third), valid(first, second, third));
  }

  @Test
  void aTokenWithoutOverlapRevokesAllEarlierOnes() {
    finishUpgrade();
    String second = rotate(0, 500);
    String third = result(users.set(shop().setNewToken(true).build())).getToken();

    assertEquals(List.of(third), valid(first, second, third));
  }

  @Test
  void aRemovalEndsTheOverlapAndARestoreBringsItBackWithItsOriginalEnd() {
    finishUpgrade();
    String second = rotate(0, 500);
    TokenHash backup = result(users.export()).getUsers(0).getToken();
    result(users.remove(RemoveUserRequest.newBuilder().setName("shop").build()));
    createUser();
    assertEquals(List.of(), valid(first, second));

    now = 1_400;
    result(users.set(shop().setRestoredToken(backup).build()));

    assertEquals(List.of(first, second), valid(first, second));
    assertEquals(1_500, listedOverlap());
  }

  @Test
  void tooManyOverlappingTokensAreRefusedUntilSomeExpire() {
    finishUpgrade();
    for (int i = 0; i < 8; i++) {
      rotate(0, 500);
    }
    assertEquals(Failure.LIMIT_EXCEEDED, Await.code(rotation(0, 500)));
    assertEquals(List.of(first), valid(first));

    now = 1_500;
    rotate(0, 500);
    assertEquals(1, view.get().user("shop").orElseThrow().getPreviousTokensCount());
  }

  @Test
  void anOverlapIsRefusedWithoutEffectUntilTheUpgradeIsFinished() {
    assertEquals(Failure.VERSION_UNSUPPORTED, Await.code(rotation(0, 500)));
    assertEquals(List.of(first), valid(first));
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, Long.MAX_VALUE})
  void aPeriodOutOfRangeIsRefused(long millis) {
    assertEquals(
        Failure.INVALID_ARGUMENT,
        assertThrows(CapstanException.class, () -> rotate(0, millis)).failure());
    assertEquals(
        Failure.INVALID_ARGUMENT,
        assertThrows(CapstanException.class, () -> rotate(millis, 1)).failure());
  }

  private void createUser() {
    var command = MetadataCommand.newBuilder();
    command
        .getChangeUserBuilder()
        .setName("shop")
        .setGrants(SetUserRequest.Grants.getDefaultInstance());
    log.apply(command.build());
  }

  private void finishUpgrade() {
    log.apply(MetadataCommand.newBuilder().setRaiseFormat(9).build());
  }

  private static SetUserRequest.Builder shop() {
    return SetUserRequest.newBuilder().setName("shop");
  }

  private String rotate(long ttl, long overlap) {
    return Await.result(rotation(ttl, overlap)).getToken();
  }

  private CompletionStage<SetUserResponse> rotation(long ttl, long overlap) {
    var rotation =
        users.rotateToken(
            RotateTokenRequest.newBuilder()
                .setName("shop")
                .setTokenTtlMillis(ttl)
                .setOverlapMillis(overlap)
                .build());
    log.applyAll();
    return rotation;
  }

  private <T> T result(CompletionStage<T> stage) {
    log.applyAll();
    return Await.result(stage);
  }

  private long listedOverlap() {
    return result(users.list()).getUsers(0).getPreviousTokenExpiresMillis();
  }

  private List<String> valid(String... tokens) {
    return Stream.of(tokens).filter(this::isValid).toList();
  }

  private boolean isValid(String token) {
    try {
      return access.holder(token, "").name().equals("shop");
    } catch (CapstanException refusal) {
      assertEquals(Failure.UNAUTHENTICATED, refusal.failure());
      return false;
    }
  }
}
